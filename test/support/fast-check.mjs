// The resolver loads this in place of fast-check, which would take its seed from the clock. With a
// fixed seed, a commit always gets the same verdict. The nightly run tries a new one each time.
import fc from "fast-check";

const seed = Number(process.env.PROPERTY_SEED ?? 1);
if (!Number.isInteger(seed)) throw new Error("PROPERTY_SEED must be an integer");
fc.configureGlobal({ seed });

export default fc;
