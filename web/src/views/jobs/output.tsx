// Shows the end of a job's output as text, and follows it while the job runs.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { request, sleep } from "../../api/connection";
import { isVisible } from "../../api/events";
import { muster } from "../../api/paths";
import { Tabs } from "../../parts/filters";
import { bytes } from "../../parts/format";
import { Card, Empty, Failure } from "../../parts/layout";
import { parameter } from "../../parts/route";

/** `text` is the file from the byte `offset` to the byte before `end`. */
interface Part {
  path: string;
  node: string;
  problem: string | null;
  text: string;
  offset: number;
  end: number;
  size: number;
}

interface OutputProps {
  id: string;
  isActive: boolean;
  isOwn: boolean;
  /** Standard error has a file of its own. */
  hasErrors: boolean;
}

const PAUSE_MS = 2_000;
const PART_BYTES = 65_536;
/** A browser lays out a longer text slowly. Beyond it, following begins again at the end of the file. */
const SHOWN_BYTES_MAX = 1_048_576;
// eslint-disable-next-line no-control-regex -- terminals begin their commands with this character
const ESCAPE_SEQUENCE = /\x1b\[[0-9;?]*[A-Za-z]/g;
const STREAMS: [string, string][] = [
  ["", "Output"],
  ["error", "Errors"],
];

/** The output of another user's job is read only on request. */
export function Output({ id, isActive, isOwn, hasErrors }: OutputProps) {
  const [isOpen, setOpen] = useState(isOwn);
  const stream = parameter("stream");
  return (
    <Card title="Output" aside={hasErrors && <Tabs name="stream" label="Stream" options={STREAMS} />}>
      {isOpen ? (
        <Text key={stream} id={id} stream={stream} isActive={isActive} />
      ) : (
        <div class="row">
          <button onClick={() => setOpen(true)}>Read the output</button>
        </div>
      )}
    </Card>
  );
}

function Text({ id, stream, isActive }: { id: string; stream: string; isActive: boolean }) {
  const { shown, failure, readEarlier } = useOutput(id, stream, isActive);
  const box = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [shown?.end]);
  const onScroll = ({ currentTarget: it }: { currentTarget: HTMLElement }) =>
    (isAtEnd.current = it.scrollHeight - it.scrollTop - it.clientHeight < 8);
  if (!shown) return failure ? <Failure error={failure} /> : <Empty>Loading…</Empty>;
  const isFull = shown.end - shown.offset >= SHOWN_BYTES_MAX;
  return (
    <>
      <Failure error={failure} />
      <pre ref={box} class="output" tabIndex={0} aria-label="Text of the output" onScroll={onScroll}>
        {asOnTerminal(shown.text) || "The file is empty."}
      </pre>
      <footer class="row muted">
        <span>
          {shown.offset > 0 && `The last ${bytes(shown.end - shown.offset)} of `}
          {shown.path} ({bytes(shown.size)}), read on {shown.node}. {isActive && "New lines appear by themselves."}
        </span>
        {shown.offset > 0 && !isFull && <button onClick={readEarlier}>Show earlier lines</button>}
      </footer>
    </>
  );
}

/** When the job has ended, the file is read once more. */
function useOutput(id: string, stream: string, isActive: boolean) {
  const [state, setState] = useState<{ shown?: Part; failure?: unknown }>({});
  const shown = useRef<Part>();
  const update = (next: () => Promise<Part>) =>
    next().then(
      (part) => setState({ shown: (shown.current = part) }),
      (failure: unknown) => setState({ shown: shown.current, failure }),
    );
  const read = async (start?: number, length = PART_BYTES) => {
    const part = await request<Part>("GET", muster(["job", id, "output"], { stream, start, length }));
    if (part.problem)
      throw new Error(`${part.path} cannot be read${part.node && ` on ${part.node}`}: ${part.problem}.`);
    return part;
  };
  const later = async () => {
    const part = await read(shown.current?.end);
    const known = shown.current;
    if (!known) return part;
    const isCutOff = part.size < known.end || part.size > part.end + 3 || part.end - known.offset > SHOWN_BYTES_MAX;
    if (isCutOff) return read();
    return part.end > known.end ? { ...part, offset: known.offset, text: known.text + part.text } : known;
  };
  const earlier = async () => {
    const end = shown.current?.offset ?? 0;
    const part = await read(Math.max(0, end - PART_BYTES), Math.min(end, PART_BYTES));
    const known = shown.current ?? part;
    return known.offset === end ? { ...known, offset: part.offset, text: part.text + known.text } : known;
  };
  useEffect(() => {
    let isWanted = true;
    const follow = async () => {
      await update(later);
      while (isActive && isWanted) {
        await sleep(PAUSE_MS);
        if (isWanted && isVisible.peek()) await update(later);
      }
    };
    void follow();
    return () => void (isWanted = false);
  }, [isActive]);
  return { ...state, readEarlier: () => void update(earlier) };
}

/** Leaves out colours, and keeps only the last state of a progress bar. */
function asOnTerminal(text: string) {
  const lastState = (line: string) => line.split("\r").filter(Boolean).at(-1) ?? "";
  return text.replace(ESCAPE_SEQUENCE, "").split("\n").map(lastState).join("\n");
}
