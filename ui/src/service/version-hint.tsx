import type { VNode } from "preact";

/** How each SDK sets the label. */
const VERSION_SETTINGS = new Map([
  ["Go", 'Tags: map[string]string{"version": "1.0.0"}'],
  ["Java", "PYROSCOPE_LABELS=version=1.0.0"],
  ["Node.js", 'tags: { version: "1.0.0" }'],
  ["Python", 'tags={"version": "1.0.0"}'],
  ["Ruby", 'config.tags = { "version" => "1.0.0" }'],
  [".NET", "PYROSCOPE_LABELS=version:1.0.0"],
]);

export function VersionHint({ language }: { readonly language: string }): VNode {
  const setting = VERSION_SETTINGS.get(language);
  return (
    <section class="version-hint">
      <h2 class="label-head">No version label</h2>
      <p class="label-note">
        With one, Hearth checks every release.{" "}
        {setting ? (
          `Add this to the settings of the ${language} SDK:`
        ) : (
          <>
            Add the label <code>version</code> in your agent. With OpenTelemetry, set:
          </>
        )}
      </p>
      <pre>
        {setting ?? (
          <>
            OTEL_RESOURCE_ATTRIBUTES=
            <wbr />
            service.version=1.0.0
          </>
        )}
      </pre>
    </section>
  );
}
