// Reads a part of a job's output.
import { request } from "../../api/connection";
import { muster, type Parameters } from "../../api/paths";

export interface OutputFile {
  id: string;
  stream: string;
}

/** `text` is the file from the byte `offset` to the byte before `end`. */
export interface Part {
  path: string;
  node: string;
  problem: string | null;
  remark?: string | null;
  text: string;
  offset: number;
  end: number;
  size: number;
  matches: Line[];
}

export interface Line {
  offset: number;
  text: string;
}

// eslint-disable-next-line no-control-regex -- terminals begin their commands with this character
const ESCAPE_SEQUENCE = /\x1b\[[0-9;?]*[A-Za-z]/g;

export async function readPart({ id, stream }: OutputFile, parameters: Parameters) {
  const part = await request<Part>("GET", muster(["job", id, "output"], { stream, ...parameters }));
  if (part.problem) throw new Error(`${part.path} cannot be read${part.node && ` on ${part.node}`}: ${part.problem}.`);
  return part;
}

/** Leaves out colours, and keeps only the last state of a progress bar. */
export function asOnTerminal(text: string) {
  const lastState = (line: string) => line.split("\r").filter(Boolean).at(-1) ?? "";
  return text.replace(ESCAPE_SEQUENCE, "").split("\n").map(lastState).join("\n");
}
