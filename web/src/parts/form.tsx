// Forms that send a change, and show its refusal in place.
import type { ComponentChildren as Children, InputHTMLAttributes } from "preact";
import { useState } from "preact/hooks";
import { refreshAll } from "../api/events";
import { Failure } from "./layout";

/** The fields that are not empty. */
export type Values = Partial<Record<string, string>>;

export interface FormProps {
  verb: string;
  isDangerous?: boolean;
  run: (values: Values) => Promise<unknown>;
  children?: Children;
}

export function valuesOf(form: HTMLFormElement): Values {
  return Object.fromEntries([...new FormData(form)].filter(([, value]) => value)) as Values;
}

export function Form({ verb, isDangerous, run, onClose, children }: FormProps & { onClose?: () => void }) {
  const [{ isBusy, error }, setState] = useState<{ isBusy?: boolean; error?: unknown }>({});
  const submit = (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    setState({ isBusy: true });
    void run(valuesOf(event.target as HTMLFormElement))
      .then(
        () => setState({}),
        (error: unknown) => setState({ error }),
      )
      .finally(refreshAll);
  };
  return (
    <form class="stack" onSubmit={submit}>
      {children}
      <Failure error={error} />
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

export function Field({ label, ...input }: { label: string } & InputHTMLAttributes<HTMLInputElement>) {
  return (
    <label class={input.type === "checkbox" ? "check" : "field"}>
      {label}
      <input autocomplete="off" autocapitalize="off" spellcheck={false} {...input} />
    </label>
  );
}
