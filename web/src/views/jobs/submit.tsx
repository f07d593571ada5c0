// Submits a batch script.
import { useState } from "preact/hooks";
import { request, session } from "../../api/connection";
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { toast } from "../../parts/action";
import { Field, Form, type Values } from "../../parts/form";
import { Card, Heading } from "../../parts/layout";
import { link } from "../../parts/route";

interface Submitted {
  job_id: number;
  job_submit_user_msg: string;
  warnings: { description: string }[];
}

const EXAMPLE = "#!/bin/bash -l\n#SBATCH --job-name=hello\n#SBATCH --time=10\n\nhostname\n";
const NUMBERS = {
  time_limit: "Time limit in minutes",
  tasks: "Tasks",
  cpus_per_task: "CPUs per task",
  memory_per_node: "MiB per node",
};

export function Submit() {
  const [script, setScript] = useState(EXAMPLE);
  const { data } = useQuery<{ partitions: { name: string }[] }>(slurm("partitions", { fields: "name" }), "seldom");
  return (
    <>
      <Heading title="Submit a job" />
      <Form verb="Submit" run={submit}>
        <div class="columns">
          <Card title="Batch script">
            <textarea
              name="script"
              aria-label="Script"
              required
              rows={18}
              spellcheck={false}
              value={script}
              onInput={(event) => setScript(event.currentTarget.value)}
            />
            <Field
              label="Or read it from a file"
              type="file"
              onChange={(event) => void event.currentTarget.files?.[0]?.text().then(setScript)}
            />
          </Card>
          <Card title="Options" aside="They override #SBATCH lines">
            <Field
              label="Working directory"
              name="current_working_directory"
              required
              defaultValue={session.value?.home}
            />
            <div class="fields">
              <Field label="Name" name="name" />
              <Field label="Partition" name="partition" list="partitions" />
              <Field label="Account" name="account" />
              <Field label="QOS" name="qos" />
              <Field label="Nodes" name="nodes" placeholder="2 or 2-4" />
              {Object.entries(NUMBERS).map(([name, label]) => (
                <Field label={label} name={name} type="number" min={1} />
              ))}
              <Field label="GPUs per node" name="gpus" type="number" min={1} />
              <Field label="Array" name="array" placeholder="1-100%10" />
            </div>
            <Field label="Submit it held" name="hold" type="checkbox" />
            <datalist id="partitions">
              {data?.partitions.map(({ name }) => (
                <option value={name} />
              ))}
            </datalist>
          </Card>
        </div>
      </Form>
    </>
  );
}

async function submit({ gpus, hold, ...values }: Values) {
  const { user, home } = session.peek() ?? {};
  const job = {
    ...Object.fromEntries(Object.entries(values).map(([key, value]) => [key, key in NUMBERS ? Number(value) : value])),
    tres_per_node: gpus && `gres/gpu:${gpus}`,
    hold: hold && true,
    environment: ["PATH=/usr/local/bin:/usr/bin:/bin", `HOME=${home}`, `USER=${user}`, `LOGNAME=${user}`],
  };
  const answer = await request<Submitted>("POST", slurm("job/submit", { sbatch_lines: true }), { job });
  const warnings = answer.warnings.map((it) => it.description);
  toast.value = [`Submitted job ${answer.job_id}.`, answer.job_submit_user_msg, ...warnings].join(" ");
  location.hash = link(["jobs", answer.job_id]);
}
