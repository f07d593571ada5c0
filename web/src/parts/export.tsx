// Saves tables and texts as files.
import { useState } from "preact/hooks";
import { messageOf } from "../api/answer";
import { toast } from "./action";
import type { Column, Value } from "./column";

const DOWNLOAD_MS_MAX = 60_000;
/** Tells Excel that the file is UTF-8. */
const BYTE_ORDER_MARK = "\uFEFF";
/** A terminal that shows the file would obey these. The commands replace the same ones. */
const CONTROLS = /[\p{Cc}\u2028-\u202E\u2066-\u2069]/gu;

interface ExportProps<T> {
  name: string;
  columns: Column<T>[];
  /** All rows of the view, or a request for them. Undefined while the view loads. */
  rows?: T[] | (() => Promise<T[]>);
  /** The command that gives the same rows, for an export that fails. */
  command?: string;
}

export function Export<T>({ name, columns, rows, command }: ExportProps<T>) {
  const [isBusy, setBusy] = useState(false);
  const save = async () => {
    setBusy(true);
    try {
      const withValues = columns.filter((it) => it.value);
      download(`${name}.csv`, csv(withValues, typeof rows === "function" ? await rows() : (rows ?? [])));
    } catch (error) {
      toast.value = `Nothing was exported. ${messageOf(error)}${command ? ` Use this command: ${command}` : ""}`;
    }
    setBusy(false);
  };
  return (
    <button disabled={!rows || isBusy} onClick={() => void save()}>
      {isBusy ? "Exporting…" : "Export CSV"}
    </button>
  );
}

export function download(name: string, content: string | Blob) {
  const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS_MAX);
}

function csv<T>(columns: Column<T>[], rows: T[]) {
  const header = columns.map(({ title, unit }) => (unit ? `${title} (${unit})` : title));
  const lines = [header, ...rows.map((row) => columns.map((it) => it.value?.(row)))];
  return BYTE_ORDER_MARK + lines.map((values) => `${values.map(cell).join(",")}\r\n`).join("");
}

/**
 * A spreadsheet runs a cell that begins with = + - or @, so an apostrophe goes before it. In some locales, a
 * semicolon begins a cell in spite of the quotes.
 */
function cell(value: Value) {
  if (value === Infinity) return "UNLIMITED";
  if (typeof value !== "string") return value ?? "";
  const text = value.replace(CONTROLS, "?");
  return `"${text.replace(/(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'").replaceAll('"', '""')}"`;
}
