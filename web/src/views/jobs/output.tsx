// Shows a job's output as text, and follows its end while the job runs.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { sleep } from "../../api/connection";
import { isVisible } from "../../api/events";
import { Tabs } from "../../parts/filters";
import { bytes } from "../../parts/format";
import { Card, Empty, Failure } from "../../parts/layout";
import { parameter } from "../../parts/route";
import { asOnTerminal, type OutputFile, type Part, readPart } from "./output-part";
import { OutputTools } from "./output-tools";

interface OutputProps {
  id: string;
  isActive: boolean;
  isOwn: boolean;
  /** Standard error has a file of its own. */
  hasErrors: boolean;
}

/** Without `start`, the end of the file is shown. */
interface TextProps {
  file: OutputFile;
  isActive: boolean;
  start?: number;
  showFrom: (start?: number) => void;
}

const PAUSE_MS = 2_000;
const PART_BYTES = 65_536;
/** A browser lays out a longer text slowly. Beyond it, a new part replaces the text. */
const SHOWN_BYTES_MAX = 1_048_576;
/** A part does not end within a character. */
const CUT_BYTES_MAX = 3;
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
        <Viewer key={stream} file={{ id, stream }} isActive={isActive} />
      ) : (
        <div class="row">
          <button onClick={() => setOpen(true)}>Read the output</button>
        </div>
      )}
    </Card>
  );
}

function Viewer({ file, isActive }: { file: OutputFile; isActive: boolean }) {
  const [{ start, jumps }, setPlace] = useState<{ start?: number; jumps: number }>({ jumps: 0 });
  const showFrom = (start?: number) => setPlace({ start, jumps: jumps + 1 });
  return (
    <>
      <OutputTools file={file} showFrom={showFrom} />
      <Text key={jumps} {...{ file, start, showFrom }} isActive={isActive && start === undefined} />
    </>
  );
}

function Text({ file, isActive, start, showFrom }: TextProps) {
  const box = useRef<HTMLPreElement>(null);
  const showsEnd = start === undefined;
  const isAtEnd = useRef(true);
  const follows = () => showsEnd && isAtEnd.current;
  const { shown, remark, failure, readEarlier, readLater } = useOutput(file, isActive, follows, start);
  useLayoutEffect(() => {
    if (follows()) box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [shown?.end]);
  const onScroll = ({ currentTarget: it }: { currentTarget: HTMLElement }) =>
    (isAtEnd.current = it.scrollHeight - it.scrollTop - it.clientHeight < 8);
  if (!shown) return failure ? <Failure error={failure} /> : <Empty>Loading…</Empty>;
  const { offset, end, size } = shown;
  const isFull = end - offset + PART_BYTES > SHOWN_BYTES_MAX;
  const showEarlier = isFull ? () => showFrom(Math.max(0, offset - PART_BYTES)) : readEarlier;
  const showLater = isFull ? () => showFrom(end) : readLater;
  const hasEnd = showsEnd && size <= end + CUT_BYTES_MAX;
  const range = hasEnd ? `The last ${bytes(end - offset)}` : `${bytes(end - offset)} from byte ${offset}`;
  return (
    <>
      <Failure error={failure} />
      {remark && <p class="note amber">{remark}</p>}
      <pre ref={box} class="output" tabIndex={0} aria-label="Text of the output" onScroll={onScroll}>
        {size === 0 ? "The file is empty." : asOnTerminal(shown.text)}
      </pre>
      <footer class="row muted">
        <span>
          {end - offset < size && `${range} of `}
          {shown.path} ({bytes(size)}), read on {shown.node}. {isActive && "New lines appear by themselves."}
        </span>
        <span class="row">
          {offset > 0 && <button onClick={() => showFrom(0)}>Beginning</button>}
          {offset > 0 && <button onClick={showEarlier}>Show earlier lines</button>}
          {!hasEnd && end < size && <button onClick={showLater}>Show later lines</button>}
          {!hasEnd && <button onClick={() => showFrom()}>End</button>}
        </span>
      </footer>
    </>
  );
}

/** When the job has ended, the rest is read. Text is dropped only while the reader `follows` the end. */
function useOutput(file: OutputFile, isActive: boolean, follows: () => boolean, start?: number) {
  const [state, setState] = useState<{ shown?: Part; failure?: unknown }>({});
  const [remark, setRemark] = useState<string | null>();
  const shown = useRef<Part>(undefined);
  const update = (next: () => Promise<Part>) =>
    next().then(
      (part) => setState({ shown: (shown.current = part) }),
      (failure: unknown) => setState({ shown: shown.current, failure }),
    );
  const read = (start?: number, length = PART_BYTES) => readPart(file, { start, length });
  // A remark can cost a listing, so the parts that continue a text come without one.
  const anew = async () => {
    const part = await readPart(file, { start, length: PART_BYTES, remark: true });
    setRemark(part.remark);
    return part;
  };
  // Whether another job has written into the file is known only after the end.
  const renewRemark = async () => setRemark((await readPart(file, { length: 0, remark: true })).remark);
  const later = async () => {
    if (!shown.current) return anew();
    const part = await read(shown.current.end);
    const known = shown.current;
    if (part.size < known.end || part.path !== known.path) return anew();
    const isFull = part.end - known.offset > SHOWN_BYTES_MAX;
    if ((isFull || part.size > part.end + CUT_BYTES_MAX) && follows()) return read();
    if (isFull && start === undefined) return { ...known, size: part.size };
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
      if (shown.current && !isActive) void renewRemark().catch(() => setRemark(null));
      await update(later);
      while (isActive && isWanted) {
        await sleep(PAUSE_MS);
        if (isWanted && isVisible.peek()) await update(later);
      }
    };
    void follow();
    return () => void (isWanted = false);
  }, [isActive]);
  return { ...state, remark, readEarlier: () => void update(earlier), readLater: () => void update(later) };
}
