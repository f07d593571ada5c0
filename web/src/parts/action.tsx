// A button that asks for confirmation in a dialog. The dialog stays when live data removes the button.
import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { messageOf } from "../api/answer";
import { Form, type FormProps, type Values } from "./form";

/** The dialog's title is the verb and its object: "Cancel job 7". The button has `label`, or else the verb. */
type ActionProps = FormProps & { object: string; label?: string };

const TOAST_MS = 8_000;
const openAction = signal<ActionProps | null>(null);
export const toast = signal("");
addEventListener("hashchange", () => (openAction.value = null));

export function Action(action: ActionProps) {
  return <button onClick={() => (openAction.value = action)}>{action.label ?? action.verb}</button>;
}

export function Overlays() {
  useEffect(() => {
    const timer = setTimeout(() => (toast.value = ""), TOAST_MS);
    return () => clearTimeout(timer);
  }, [toast.value]);
  return (
    <>
      {openAction.value && <Dialog {...openAction.value} />}
      <div role="status">{toast.value && <p class="toast">{toast}</p>}</div>
    </>
  );
}

function Dialog(action: ActionProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const title = `${action.verb} ${action.object}`;
  const close = () => dialog.current?.close();
  const run = async (values: Values) => {
    try {
      const remark = await action.run(values);
      toast.value = `${title}: accepted.${typeof remark === "string" ? ` ${remark}` : ""}`;
      close();
    } catch (error) {
      if (dialog.current) throw error;
      toast.value = `${title}: ${messageOf(error)}`;
    }
  };
  return (
    <dialog ref={dialog} class="card" aria-label={title} onClose={() => (openAction.value = null)}>
      <h2>{title}</h2>
      <Form {...action} verb={title} run={run} onClose={close} />
    </dialog>
  );
}
