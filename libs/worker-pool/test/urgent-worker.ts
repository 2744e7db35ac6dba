/** A second worker entry file, used to test pools that share their threads. */
import { workerTask } from "../src/index.ts";

export const triple = workerTask((value: number) => value * 3);
