// A draft of the API, and the values of the form that edits it.
import { session } from "../../api/connection";
import type { Values } from "../../parts/form";

export interface Draft {
  script: string;
  /** Options of sbatch by their long names. One without a value has an empty text. */
  options: Record<string, string>;
  arguments: string[];
  variables: string[];
  directory: string;
}

/** The value of a checked box, which stands for an option without a value. Nobody can type it. */
export const FLAG = "\0";
/** In these, "~" stands for the home directory. */
const PATHS = ["--output", "--error", "--input", "--chdir", "--container"];
const WORD = /(?:[^\s'"]|'[^']*'|"[^"]*")+/g;

/** The field of an option has its name with both dashes. */
export function optionFields(options: Record<string, string>): Values {
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name.replace(/^(--)?/, "--"), value || FLAG]),
  );
}

export function fieldsOf({ script, directory, options, arguments: words }: Draft): Values {
  return { script, directory, arguments: words.map(quoted).join(" "), ...optionFields(options) };
}

export function draftOf({ script = "", directory = "", variables = "", ...values }: Values): Draft {
  const options = Object.entries(values).filter(([name]) => name.startsWith("--"));
  const valueOf = (name: string, value: string) => (PATHS.includes(name) ? inHome(value) : value);
  return {
    script,
    options: Object.fromEntries(
      options.map(([name, value = ""]) => [name.slice(2), value === FLAG ? "" : valueOf(name, value)]),
    ),
    arguments: wordsOf(values.arguments ?? ""),
    variables: wordsOf(variables),
    directory: inHome(directory),
  };
}

const inHome = (path: string) => path.replace(/^~(?=\/|$)/, () => session.peek()?.home ?? "");
export const quoted = (word: string) => (/^[^\s'"]+$/.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`);

/** Quotes keep blanks together, as in a shell. Nothing is expanded. */
function wordsOf(text: string) {
  if (text.replace(WORD, "").trim()) throw new Error(`A quote is not closed in: ${text}`);
  return (text.match(WORD) ?? []).map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, "$1$2"));
}
