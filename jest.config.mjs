/**
 * Tests run the TypeScript sources as ES modules; types are checked by tsc beside jest, never
 * inside it.
 */
export default {
  testMatch: [
    "<rootDir>/libs/*/{src,test}/**/*.test.ts",
    "<rootDir>/services/*/{src,test}/**/*.test.ts",
    "<rootDir>/test/**/*.test.ts",
  ],
  extensionsToTreatAsEsm: [".ts"],
  testEnvironment: "<rootDir>/test/support/environment.mjs",
  resolver: "<rootDir>/test/support/resolver.cjs",
  testEnvironmentOptions: { customExportConditions: ["node", "node-addons"] },
  transform: {
    "\\.ts$": [
      "@swc/jest",
      {
        jsc: { target: "es2024", parser: { syntax: "typescript" } },
        module: { type: "es6" },
        sourceMaps: "inline",
      },
    ],
  },
  reporters: ["default", "<rootDir>/test/support/reporter.mjs"],
  testTimeout: 30_000,
  // Many tests wait for processes and disks; with one worker on two processors half of the machine
  // would idle.
  maxWorkers: 2,
  // ES modules of finished tests stay in memory. With gigabytes of them, garbage collection takes a
  // good part of the time.
  workerIdleMemoryLimit: "1GB",
};
