// Forms that send a change, and show its refusal in place.
import { type ComponentChildren as Children, createContext, type InputHTMLAttributes } from "preact";
import { useContext, useState } from "preact/hooks";
import { ApiError } from "../api/answer";
import { refreshAll } from "../api/events";
import { Failure } from "./layout";

/** The fields that have more than blanks. */
export type Values = Partial<Record<string, string>>;

export interface FormProps {
  verb: string;
  isDangerous?: boolean;
  /** A text that it returns is a remark for the user. */
  run: (values: Values) => Promise<unknown>;
  children?: Children;
}

/** The errors that concern one field: Slurm's numbers, or words of the cause where several fields share a number. */
export const ERRORS = {
  partition: [2000],
  account: [2045],
  qos: [2066],
  time: [2051],
  gres: [2072],
  nodeCount: [2006],
  tasks: [2025],
  cpus: [2069, "CPU count per node"],
  memory: [2044, "Memory specification"],
  array: [2081],
  nodes: [2006, 2016, 2018, 2058],
  users: [2010, 2080, 2166, "Either Users"],
  start: [2054],
  name: [2082],
};

/** `field` is the name of the field that the error concerns. */
interface Refusal {
  error?: unknown;
  field?: string;
}

const Refused = createContext<Refusal>({});

export function valuesOf(form: HTMLFormElement): Values {
  return Object.fromEntries(
    [...new FormData(form)].filter(([, value]) => typeof value === "string" && value.trim()),
  ) as Values;
}

export function Form({ verb, isDangerous, run, onClose, children }: FormProps & { onClose?: () => void }) {
  const [{ isBusy, ...refusal }, setState] = useState<{ isBusy?: boolean } & Refusal>({});
  const submit = (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    setState({ isBusy: true });
    const form = event.target as HTMLFormElement;
    const refuse = (error: unknown) => {
      const input = concernedBy(error, form);
      input?.focus();
      setState({ error, field: input?.name });
    };
    void run(valuesOf(form))
      .then(() => setState({}), refuse)
      .finally(refreshAll);
  };
  return (
    <form class="stack" onSubmit={submit}>
      <Refused.Provider value={refusal}>{children}</Refused.Provider>
      {!refusal.field && <Failure error={refusal.error} />}
      <div class="row end">
        {onClose && (
          <button type="button" onClick={onClose}>
            Close
          </button>
        )}
        <button class={isDangerous ? "primary red" : "primary blue"} aria-disabled={isBusy}>
          {isBusy ? "Sending…" : verb}
        </button>
      </div>
    </form>
  );
}

/** The API names the field as the last part of a place in the request, or the field lists the error. */
function concernedBy(error: unknown, form: HTMLFormElement) {
  if (!(error instanceof ApiError && error.first)) return undefined;
  const { first: problem, message } = error;
  const isIt = (listed: string) =>
    /^\d*$/.test(listed) ? listed === `${problem.error_number}` : message.includes(listed);
  const inputs = [...form.querySelectorAll<HTMLInputElement>("input[data-errors]")];
  return (
    inputs.find(
      ({ name }) => problem.source.startsWith("#/") && problem.source.endsWith(`/${name.replace(/^--/, "")}/`),
    ) ?? inputs.find(({ dataset }) => dataset.errors?.split(",").some(isIt))
  );
}

type FieldProps = { label: string; errors?: (number | string)[] } & InputHTMLAttributes<HTMLInputElement>;

export function Field({ label, errors = [], ...attributes }: FieldProps) {
  const { error, field } = useContext(Refused);
  const isRefused = field !== undefined && field === attributes.name;
  const input = { autocomplete: "off", autocapitalize: "off", spellcheck: false, ...attributes } as const;
  if (attributes.type === "checkbox") {
    return (
      <label class="check">
        {label}
        <input {...input} />
      </label>
    );
  }
  return (
    <div class={isRefused ? "field refused" : "field"}>
      <label class="field">
        {label}
        <input
          pattern={attributes.required ? ".*\\S.*" : undefined}
          aria-invalid={isRefused}
          data-errors={errors.join()}
          {...input}
        />
      </label>
      {isRefused && <Failure error={error} />}
    </div>
  );
}
