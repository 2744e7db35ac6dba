import { FailedPreconditionError } from "@hearth/errors";

/** A listener's address and port, along with the names of the flags that configure them. */
export interface ListenPlace {
  readonly host: string;
  readonly port: number;
  readonly addressFlag: string;
  readonly portFlag: string;
}

/**
 * Turns a failure to listen into an error that tells the user which setting to change. Unrecognized
 * errors are returned unchanged.
 */
export function listenProblem(error: unknown, { host, port, addressFlag, portFlag }: ListenPlace): unknown {
  const { code } = error as NodeJS.ErrnoException;
  switch (code) {
    case "EADDRINUSE":
      return problem(
        `port ${port} is already in use by another process or by another listener of this one: choose another with ${portFlag}`,
        error,
      );
    case "EACCES":
      return problem(
        `permission denied to listen on port ${port}: choose a port above 1023 with ${portFlag}`,
        error,
      );
    case "EADDRNOTAVAIL":
    case "EAFNOSUPPORT":
    case "EAI_AGAIN":
    case "EINVAL":
    case "ENOTFOUND":
      return problem(
        `${addressFlag} must be an address of this machine without a port, or empty for all addresses: got ${JSON.stringify(host)}; the port is set with ${portFlag}`,
        error,
      );
    default:
      return error;
  }
}

function problem(message: string, cause: unknown): FailedPreconditionError {
  return new FailedPreconditionError(message, { cause });
}
