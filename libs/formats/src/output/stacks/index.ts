export { type StackFormat, writeStacks } from "./write-stacks.ts";
