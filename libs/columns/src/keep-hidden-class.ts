const kept: object[] = [];

/**
 * Keeps one small instance of a class alive. V8 forgets the shape (hidden class) of a class whose
 * instances have all been collected, and throws away the optimized code that relies on it. Under a
 * memory limit, that happens after each large dataset, so hot loops would be compiled over and
 * over.
 */
export function keepHiddenClass(instance: object): void {
  kept.push(instance);
}
