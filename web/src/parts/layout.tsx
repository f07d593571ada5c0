// The small pieces that all views are made of.
import type { ComponentChildren as Children, RefObject } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { messageOf } from "../api/answer";
import type { Query } from "../api/query";
import { capitalized, NONE, percent } from "./format";
import type { Tone } from "./theme";

export function Heading({ title, state, children }: { title: string; state?: Children; children?: Children }) {
  useEffect(() => void (document.title = `${title} · Muster`), [title]);
  return (
    <header class="row">
      <h1>{title}</h1>
      {state}
      <div class="row end">{children}</div>
    </header>
  );
}

export function Card({ title, aside, children }: { title?: string; aside?: Children; children: Children }) {
  return (
    <section class="card" aria-label={title}>
      {title && (
        <header class="row">
          <h2>{title}</h2>
          <div class="row end muted">{aside}</div>
        </header>
      )}
      {children}
    </section>
  );
}

export const Empty = ({ children }: { children: Children }) => <p class="empty">{children}</p>;

export function Failure({ error }: { error: unknown }) {
  return error ? (
    <p class="note red" role="alert">
      {messageOf(error)}
    </p>
  ) : null;
}

export function Loaded<T>({ query: { data, error }, children }: { query: Query<T>; children: (data: T) => Children }) {
  return (
    <>
      <Failure error={error} />
      {data ? children(data) : !error && <Empty>Loading…</Empty>}
    </>
  );
}

const PLAIN_TEXT_CHARS_MAX = 200;

/** A long text, such as the host list of a large job, scrolls in a box of a few lines. */
export const bounded = (value: Children) =>
  typeof value === "string" && value.length > PLAIN_TEXT_CHARS_MAX ? <span class="long">{value}</span> : value;

/** Facts without a value are left out. */
export function Facts({ of }: { of: Record<string, Children> }) {
  const known = Object.entries(of).filter(([, value]) => value && value !== NONE);
  return (
    <dl class="facts">
      {known.map(([name, value]) => (
        <div>
          <dt>{name}</dt>
          <dd>{bounded(value)}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Badge({ tone, text }: { tone: Tone; text: string }) {
  return <span class={`badge ${tone}`}>{capitalized(text)}</span>;
}

export function Meter({
  part,
  whole = 1,
  text,
  tone = "blue",
}: {
  part: number | null;
  whole?: number;
  text?: string;
  tone?: Tone;
}) {
  if (part === null || !whole || whole === Infinity) return null;
  return (
    <span class={`meter ${tone}`}>
      <span>
        <i style={{ width: `${100 * Math.min(1, part / whole)}%` }} />
      </span>
      <small>{text ?? percent(part, whole)}</small>
    </span>
  );
}

export function Tile({
  title,
  value,
  href,
  children,
}: {
  title: string;
  value: Children;
  href?: string;
  children?: Children;
}) {
  return (
    <a class="card tile" href={href}>
      <span>{title}</span>
      <strong>{value}</strong>
      {children}
    </a>
  );
}

interface GaugeProps {
  title: string;
  part: number | null;
  whole: number;
  format: (value: number | null) => string;
  /** Why `part` is null. */
  missing?: string;
  href?: string;
  children?: Children;
}

/** A tile that shows a part of a whole. */
export function Gauge({ part, whole, format, missing = "Not measured", children, ...tile }: GaugeProps) {
  return (
    <Tile
      {...tile}
      value={
        <>
          {format(part)} {whole > 0 && whole < Infinity && <small>of {format(whole)}</small>}
        </>
      }
    >
      {part === null ? <small>{missing}</small> : <Meter part={part} whole={whole} />}
      {whole === Infinity && <small>No limit</small>}
      {children}
    </Tile>
  );
}

/** The width of an element in CSS pixels. It is 0 until the first layout. */
export function useWidth(element: RefObject<HTMLElement | null>) {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) =>
      requestAnimationFrame(() => setWidth(entry?.contentRect.width ?? 0)),
    );
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return Math.floor(width);
}
