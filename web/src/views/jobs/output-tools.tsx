// Searches and downloads the whole output of a job, one part after another.
import { useEffect, useRef, useState } from "preact/hooks";
import { download } from "../../parts/export";
import { valuesOf } from "../../parts/form";
import { bytes } from "../../parts/format";
import { Failure } from "../../parts/layout";
import { asOnTerminal, type Line, type OutputFile, readPart } from "./output-part";

interface Progress {
  status?: string;
  lines?: Line[];
  error?: unknown;
  isBusy?: boolean;
}

/** Nobody reads a longer list. */
const LINES_MAX = 100;
/** The browser holds the file until it is complete. */
const DOWNLOAD_BYTES_MAX = 512 * 1_048_576;
const DOWNLOAD_PART_BYTES = 262_144;

export function OutputTools({ file, showFrom }: { file: OutputFile; showFrom: (offset: number) => void }) {
  const { status, lines = [], error, isBusy, run, stop } = useWork();
  const onSubmit = (event: Event) => {
    event.preventDefault();
    void run(search(file, valuesOf(event.target as HTMLFormElement).text ?? ""));
  };
  return (
    <>
      <form class="row" onSubmit={onSubmit}>
        <input name="text" type="search" aria-label="Text to find" placeholder="Text to find" required />
        <button>Search</button>
        <button type="button" onClick={() => void run(save(file))}>
          Download
        </button>
        <span class="muted">{status}</span>
        {isBusy && (
          <button type="button" onClick={stop}>
            Stop
          </button>
        )}
      </form>
      <Failure error={error} />
      {lines.length > 0 && (
        <div class="found-lines">
          {lines.map(({ offset, text }) => (
            <button onClick={() => showFrom(offset)}>{asOnTerminal(text)}</button>
          ))}
        </div>
      )}
    </>
  );
}

/** Work ends when other work begins, or when the view is left. */
function useWork() {
  const [progress, setProgress] = useState<Progress>({});
  const current = useRef<AsyncIterable<Progress>>(undefined);
  const stop = () => {
    current.current = undefined;
    setProgress((last) => ({ ...last, isBusy: false }));
  };
  const run = async (work: AsyncIterable<Progress>) => {
    current.current = work;
    setProgress({ isBusy: true });
    try {
      for await (const next of work) {
        if (current.current !== work) return;
        setProgress(next);
      }
    } catch (error) {
      if (current.current === work) setProgress({ error });
    }
  };
  useEffect(() => stop, []);
  return { ...progress, run, stop };
}

async function* search(file: OutputFile, text: string): AsyncIterable<Progress> {
  let lines: Line[] = [];
  for (let start = 0, size = Infinity; start < size && lines.length < LINES_MAX;) {
    const part = await readPart(file, { search: text, start });
    lines = [...lines, ...part.matches].slice(0, LINES_MAX);
    start = part.end;
    size = Math.min(size, part.size);
    yield { lines, status: `Searched ${bytes(start)} of ${bytes(size)}.`, isBusy: true };
  }
  const isCut = lines.length === LINES_MAX;
  yield {
    lines,
    status: isCut ? `The first ${LINES_MAX} lines with this text.` : `Lines with this text: ${lines.length}.`,
  };
}

/** Saves as much as the file has at the beginning. */
async function* save(file: OutputFile): AsyncIterable<Progress> {
  const { path, node, size } = await readPart(file, { length: 0 });
  if (size > DOWNLOAD_BYTES_MAX)
    throw new Error(`The page downloads at most ${bytes(DOWNLOAD_BYTES_MAX)}. Copy ${path} from ${node} with scp.`);
  const pieces: Blob[] = [];
  for (let start = 0; start < size; start += DOWNLOAD_PART_BYTES) {
    const length = Math.min(DOWNLOAD_PART_BYTES, size - start);
    const part = await readPart(file, { base64: true, start, length });
    if (part.end !== start + length) throw new Error("The file has become shorter meanwhile. Download it again.");
    pieces.push(new Blob([Uint8Array.from(atob(part.text), (letter) => letter.charCodeAt(0))]));
    yield { status: `Read ${bytes(part.end)} of ${bytes(size)}.`, isBusy: true };
  }
  download(path.slice(path.lastIndexOf("/") + 1), new Blob(pieces));
  yield {};
}
