const PARAMETER = "allow-utf8-labelnames";

/**
 * Returns whether the client accepts label names that do not match `[a-zA-Z_][a-zA-Z0-9_]*`. A
 * client opts in by adding `allow-utf8-labelnames=true` to any media type in its `Accept` header.
 * Malformed parts of the header are ignored rather than failing the request.
 */
export function allowUtf8LabelNames(header: Headers): boolean {
  const accept = header.get("accept");
  return accept !== null && accept.split(",").some(hasParameter);
}

function hasParameter(mediaType: string): boolean {
  return mediaType
    .split(";")
    .slice(1)
    .some((parameter) => {
      const [name = "", value = ""] = parameter.split("=");
      return name.trim().toLowerCase() === PARAMETER && /^(?:true|"true")$/.test(value.trim());
    });
}
