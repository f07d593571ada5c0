// Chooses several jobs of a list, and cancels them together.
import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { mayControl } from "../../api/session";
import { Action } from "../../parts/action";
import type { Column } from "../../parts/column";
import { plural } from "../../parts/format";
import { bounded } from "../../parts/layout";
import { cancel } from "./actions";
import { ACTIVE, idOf, isIn, type Job } from "./job";

const selected = signal<string[]>([]);

/** The record of an array's waiting tasks has the id of the whole array, whose running tasks are not meant. */
const targetOf = (job: Job) =>
  job.array_task_string ? `${job.array_job_id}_[${job.array_task_string.replace(/%.*/, "")}]` : idOf(job);

export const SELECT_COLUMN: Column<Job> = {
  title: "Select",
  width: 3.75,
  show: (job) => isIn(job, ...ACTIVE) && mayControl(job.user_name, job.account) && <Box id={targetOf(job)} />,
};

function Box({ id }: { id: string }) {
  const isSelected = selected.value.includes(id);
  const toggle = () =>
    (selected.value = isSelected ? selected.value.filter((it) => it !== id) : [...selected.value, id]);
  return <input type="checkbox" aria-label={`Select job ${id}`} checked={isSelected} onChange={toggle} />;
}

/** The selection ends with its view. */
export function CancelSelected() {
  useEffect(() => () => void (selected.value = []), []);
  const ids = selected.value;
  const run = async () => {
    await cancel(ids);
    selected.value = [];
  };
  if (!ids.length) return null;
  return (
    <Action verb="Cancel" object={plural(ids.length, "job")} run={run} isDangerous>
      <p>Their processes end, and they leave the queue: {bounded(ids.join(", "))}</p>
    </Action>
  );
}
