export { type StackFormat, type StackProfile, writeStacks } from "./write-stacks.ts";
