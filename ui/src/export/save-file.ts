import { after } from "../browser/clock.ts";
import { showToast } from "../controls/toast.tsx";

const URL_LIFETIME_MS = 60_000;

/** Offers a file for download, and reports progress. If `name` ends in `.gz`, gzips the content. */
export async function saveFile(name: string, create: () => Promise<Blob>): Promise<void> {
  showToast(`Preparing ${name}…`);
  try {
    const content = await create();
    const file = name.endsWith(".gz")
      ? await new Response(content.stream().pipeThrough(new CompressionStream("gzip"))).blob()
      : content;
    const href = URL.createObjectURL(new Blob([file], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    after(URL_LIFETIME_MS, () => URL.revokeObjectURL(href));
    showToast(`Exported ${name}`);
  } catch (error) {
    showToast(`The export failed: ${(error as Error).message}`);
  }
}
