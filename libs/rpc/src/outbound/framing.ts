import type { Dispatcher } from "undici";

const MAX_INTERIM_RESPONSES = 8;
/** A body may have this many chunks, plus one for every `MIN_CHUNK_BYTES` of its size. */
const FREE_CHUNKS = 4096;
const MIN_CHUNK_BYTES = 128;

/**
 * Fails a response that keeps the main thread busy with interim (1xx) responses or tiny chunks,
 * which a limit on the size of its body does not prevent. undici itself limits headers and
 * trailers.
 */
export const boundFraming: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) => {
  let interimCount = 0;
  let chunksLeft = FREE_CHUNKS;
  return dispatch(options, {
    onRequestStart: (...args) => handler.onRequestStart?.(...args),
    onRequestUpgrade: (...args) => handler.onRequestUpgrade?.(...args),
    onResponseStart(controller, status, ...rest) {
      if (status >= 200) handler.onResponseStart?.(controller, status, ...rest);
      else if (++interimCount > MAX_INTERIM_RESPONSES)
        controller.abort(new Error(`the server sent more than ${MAX_INTERIM_RESPONSES} interim responses`));
    },
    onResponseData(controller, chunk) {
      chunksLeft += chunk.length / MIN_CHUNK_BYTES - 1;
      if (chunksLeft >= 0) handler.onResponseData?.(controller, chunk);
      else controller.abort(new Error(`the server sent too many chunks of under ${MIN_CHUNK_BYTES} bytes`));
    },
    onResponseEnd: (...args) => handler.onResponseEnd?.(...args),
    onResponseError: (...args) => handler.onResponseError?.(...args),
  });
};
