// Tables. A long one has elements only for the rows in view.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Column, Value } from "./column";
import { count } from "./format";
import { bounded, Empty } from "./layout";
import { COLLATOR } from "./lists";

/** As in style/table.css. */
const ROW_PX = 36;
const SPARE_ROWS = 8;
const PLAIN_ROWS_MAX = 200;
/** Firefox cannot lay out a much higher element. */
const SCROLL_ROWS_MAX = 400_000;

export interface TableProps<T> {
  columns: Column<T>[];
  rows: T[];
  empty: string;
}

interface GridProps<T> extends TableProps<T> {
  /** `rows` begin at `offset` in a list of `total`. */
  offset: number;
  total: number;
  isVirtual: boolean;
  /** A column's `sort`, after "-" if descending. */
  order: string;
  onOrder: (order: string) => void;
  onScroll?: (firstRow: number) => void;
  /** When this changes, the table scrolls to its top. */
  selection: string;
}

/** A table that has all of its rows, and sorts them itself. */
export function Table<T>({ columns, rows, empty }: TableProps<T>) {
  const [order, onOrder] = useState("");
  const sorted = useMemo(() => {
    const value = columns.find(({ title }) => order && title === order.replace(/^-/, ""))?.value;
    const sign = order.startsWith("-") ? -1 : 1;
    return value ? [...rows].sort((a, b) => sign * compare(value(a), value(b))) : rows;
  }, [rows, order]);
  const sortable = columns.map((column) => ({ ...column, sort: column.value && column.title }));
  const extent = { offset: 0, total: rows.length, isVirtual: rows.length > PLAIN_ROWS_MAX };
  return <Grid columns={sortable} rows={sorted} selection={order} {...{ empty, order, onOrder }} {...extent} />;
}

export function Grid<T>(props: GridProps<T>) {
  const { columns, rows, offset, total, isVirtual } = props;
  const box = useRef<HTMLDivElement>(null);
  const [top, setTop] = useState(0);
  useLayoutEffect(() => {
    if (top) box.current?.scrollTo({ top: 0 });
  }, [props.selection]);
  const onScroll = () => {
    const row = Math.floor((box.current?.scrollTop ?? 0) / ROW_PX);
    setTop(row);
    props.onScroll?.(row);
  };
  const reachable = Math.min(total, SCROLL_ROWS_MAX);
  const end = isVirtual ? Math.min(reachable, top + Math.ceil(innerHeight / ROW_PX) + SPARE_ROWS) : total;
  const first = isVirtual ? Math.max(0, Math.min(top, end) - SPARE_ROWS) : 0;
  const shown = Array.from({ length: end - first }, (_, at) => first + at);
  return (
    <div
      ref={box}
      class={isVirtual ? "table virtual" : "table"}
      tabIndex={0}
      onScroll={onScroll}
      onMouseOver={showCutText}
    >
      <table aria-rowcount={total + 1} hidden={!total}>
        <thead>
          <tr>
            {columns.map((column) => (
              <Header column={column} {...props} />
            ))}
          </tr>
        </thead>
        <tbody>
          <tr aria-hidden style={{ height: `${first * ROW_PX}px` }} />
          {shown.map((index) => (
            <Row key={index} index={index} row={rows[index - offset]} columns={columns} />
          ))}
          <tr aria-hidden style={{ height: `${(reachable - end) * ROW_PX}px` }} />
        </tbody>
      </table>
      {!total && <Empty>{props.empty}</Empty>}
      {total > reachable && <Empty>Filter or sort to see the other {count(total - reachable)} rows.</Empty>}
    </div>
  );
}

function Header<T>({ column, order, onOrder }: { column: Column<T> } & GridProps<T>) {
  const { title, header = title, sort, width } = column;
  const direction = order === `-${sort}` ? "descending" : order === sort ? "ascending" : undefined;
  return (
    <th class={classOf(column)} style={{ "--width": width && `${width}rem` }} aria-sort={direction}>
      {sort ? <button onClick={() => onOrder(order === sort ? `-${sort}` : sort)}>{header}</button> : header}
    </th>
  );
}

/** Without `row`, its page is still on the way. */
function Row<T>({ index, row, columns }: { index: number; row?: T; columns: Column<T>[] }) {
  const cells = () =>
    columns.map((it) => <td class={classOf(it)}>{row ? bounded((it.show ?? it.value)?.(row)) : "…"}</td>);
  return <tr aria-rowindex={index + 2}>{useMemo(cells, [row, columns])}</tr>;
}

function showCutText(event: MouseEvent) {
  const cell = (event.target as Element).closest("td");
  if (cell) cell.title = cell.scrollWidth > cell.clientWidth ? cell.textContent : "";
}

const classOf = <T,>({ isNumber, isMain, isMinor, isExtra }: Column<T>) =>
  `${isNumber ? "number" : ""} ${isMain ? "main" : ""} ${isMinor ? "minor" : ""} ${isExtra ? "extra" : ""}`;

function compare(a: Value, b: Value) {
  return typeof a === "number" && typeof b === "number" ? a - b : COLLATOR.compare(String(a ?? ""), String(b ?? ""));
}
