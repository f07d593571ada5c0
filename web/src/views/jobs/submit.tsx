// Submits a batch script: a new one, or that of an earlier job with its options.
import { useRef, useState } from "preact/hooks";
import { request, session } from "../../api/connection";
import { muster, slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { toast } from "../../parts/action";
import { Field, Form, type Values, valuesOf } from "../../parts/form";
import { Card, Heading, Loaded } from "../../parts/layout";
import { link, route } from "../../parts/route";
import type { JobView } from "./view";

interface Submitted {
  job_id: number;
  job_submit_user_msg: string;
  warnings: { description: string }[];
}

interface JobScript {
  script: string | null;
  read_from: string | null;
}

const EXAMPLE = "#!/bin/bash -l\n#SBATCH --job-name=hello\n#SBATCH --time=10\n\nhostname\n";
const NUMBERS = {
  time_limit: "Time limit in minutes",
  tasks: "Tasks",
  cpus_per_task: "CPUs per task",
  memory_per_node: "MiB per node",
};
/** These fields appear only if the earlier job had them. */
const RARE_NUMBERS = { memory_per_cpu: "MiB per CPU", tasks_per_node: "Tasks per node" };
const RARE_TEXTS = {
  tres_per_node: "GRES per node",
  tres_per_job: "GRES in all",
  tres_per_task: "GRES per task",
  constraints: "Constraints",
  licenses: "Licenses",
  reservation: "Reservation",
  standard_output: "Output",
  standard_error: "Error output",
};

/** What was typed, by the parameters of the view. It outlasts a visit to another view. */
const drafts = new Map<string, Values>();

export function Submit() {
  const { from, ...changes } = route.value.parameters;
  if (from) return <SubmitAgain key={location.hash} id={from} changes={changes} />;
  return (
    <>
      <Heading title="Submit a job" />
      <Editor start={{ script: EXAMPLE, current_working_directory: session.value?.home }} />
    </>
  );
}

function SubmitAgain({ id, changes }: { id: string; changes: Values }) {
  const view = useQuery<JobView>(muster(["job", id], { limit: 0 }), "seldom");
  const script = useQuery<JobScript>(muster(["job", id, "script"]), "seldom");
  const data = view.data && script.data && { ...view.data, ...script.data };
  return (
    <>
      <Heading title={`Submit job ${id} again`} />
      <Loaded query={{ data, error: view.error ?? script.error }}>
        {({ request, facts, script, read_from }) => (
          <>
            {script === null && <p class="note amber">Its script was not kept, and its file cannot be read.</p>}
            {read_from && <p class="note amber">Its script was not kept. This is {read_from} as it is now.</p>}
            <p class="note grey">
              The form has its usual options. Its environment, its arguments and other options are not copied.{" "}
              {facts.submit_line && <code>{facts.submit_line}</code>}
            </p>
            <Editor start={{ ...changed(request, changes), script: script ?? "" }} />
          </>
        )}
      </Loaded>
    </>
  );
}

/** A change of a list of GRES is a number of GPUs. Their type and the other GRES stay. */
function changed(request: Values, changes: Values): Values {
  const withGpus = (list = "gres/gpu", count: string) => {
    const each = (item: string) => {
      if (!/^gres\/gpu\b/.test(item)) return item;
      return count === "0" ? [] : `${item.replace(/[:=]\d+$/, "")}:${count}`;
    };
    return list.split(",").flatMap(each).join();
  };
  const entries = Object.entries(changes).map(([name, value = ""]): [string, string] => [
    name,
    name.startsWith("tres_") ? withGpus(request[name], value) : value,
  ]);
  return { ...request, ...Object.fromEntries(entries) };
}

function Editor({ start }: { start: Values }) {
  const key = JSON.stringify(route.peek().parameters);
  const [values] = useState(drafts.get(key) ?? start);
  const script = useRef<HTMLTextAreaElement>(null);
  const keep = () => script.current?.form && drafts.set(key, valuesOf(script.current.form));
  const readFile = async (file?: File) => {
    if (file && script.current) script.current.value = await file.text();
    keep();
  };
  const run = async (values: Values) => {
    await submit(values);
    drafts.delete(key);
  };
  return (
    <Form verb="Submit" run={run}>
      <div class="columns" onInput={keep}>
        <Card title="Batch script">
          <textarea
            ref={script}
            name="script"
            aria-label="Script"
            required
            rows={18}
            spellcheck={false}
            defaultValue={values.script}
          />
          <Field
            label="Or read it from a file"
            type="file"
            onChange={(it) => void readFile(it.currentTarget.files?.[0])}
          />
        </Card>
        <Options values={values} />
      </div>
    </Form>
  );
}

function Options({ values }: { values: Values }) {
  const { data } = useQuery<{ partitions: { name: string }[] }>(slurm("partitions", { fields: "name" }), "seldom");
  const field = (name: string, label: string, more: object = {}) => (
    <Field label={label} name={name} defaultValue={values[name]} {...more} />
  );
  const number = ([name, label]: [string, string]) => field(name, label, { type: "number", min: 0 });
  const given = (fields: Record<string, string>) => Object.entries(fields).filter(([name]) => values[name]);
  return (
    <Card title="Options" aside="They override #SBATCH lines">
      {field("current_working_directory", "Working directory", { required: true })}
      <div class="fields">
        {field("name", "Name")}
        {field("partition", "Partition", { list: "partitions" })}
        {field("account", "Account")}
        {field("qos", "QOS")}
        {field("nodes", "Nodes", { placeholder: "2 or 2-4" })}
        {[...Object.entries(NUMBERS), ...given(RARE_NUMBERS)].map(number)}
        {!values.tres_per_node && field("gpus", "GPUs per node", { type: "number", min: 1 })}
        {field("array", "Array", { placeholder: "1-100%10" })}
        {given(RARE_TEXTS).map(([name, label]) => field(name, label))}
      </div>
      <Field label="Submit it held" name="hold" type="checkbox" defaultChecked={Boolean(values.hold)} />
      <datalist id="partitions">
        {data?.partitions.map(({ name }) => (
          <option value={name} />
        ))}
      </datalist>
    </Card>
  );
}

async function submit({ gpus, hold, current_working_directory: directory = "", ...values }: Values) {
  const { user, home = "" } = session.peek() ?? {};
  const current_working_directory = directory.replace(/^~(?=\/|$)/, () => home);
  if (!current_working_directory.startsWith("/")) throw new Error("The working directory must begin with / or ~.");
  const isNumber = (name: string) => name in NUMBERS || name in RARE_NUMBERS;
  const job = {
    tres_per_node: gpus && `gres/gpu:${gpus}`,
    ...Object.fromEntries(
      Object.entries(values).map(([name, value]) => [name, isNumber(name) ? Number(value) : value]),
    ),
    current_working_directory,
    hold: hold && true,
    environment: ["PATH=/usr/local/bin:/usr/bin:/bin", `HOME=${home}`, `USER=${user}`, `LOGNAME=${user}`],
  };
  const answer = await request<Submitted>("POST", slurm("job/submit", { sbatch_lines: true }), { job });
  const warnings = answer.warnings.map((it) => it.description);
  toast.value = [`Submitted job ${answer.job_id}.`, answer.job_submit_user_msg, ...warnings].join(" ");
  location.hash = link(["jobs", answer.job_id]);
}
