// The facts of the cluster, as the commands print them.
import { sh } from "./site";

export type Row = Record<string, string>;

const linesOf = (script: string) => sh(script).split("\n").filter(Boolean);

/** For a command that prints the values of `keys`, with | between them. */
export function rowsOf(script: string, keys: string[]): Row[] {
  return linesOf(script).map((line) => Object.fromEntries(line.split("|").map((value, at) => [keys[at], value])));
}

export const squeue = (options: string, ...keys: string[]) =>
  rowsOf(`squeue -ah ${options} -O '${keys.join(":|,")}:'`, keys);
export const listed = (command: string, ...keys: string[]) => rowsOf(`${command}${keys.join()}`, keys);
export const hosts = (list: string) => linesOf(`scontrol show hostnames '${list}'`);

export function scontrol(entity: string): Row[] {
  return linesOf(`scontrol -o show ${entity}`).map((line) =>
    Object.fromEntries([...line.matchAll(/(\w+)=(\S*)/g)].map(([, key, value]) => [key, value])),
  );
}

/** "1-02:03:04", "03:04" or "UNLIMITED". */
export function seconds(text: string) {
  const [s = 0, m = 0, h = 0, d = 0] = text.split(/[-:]/).map(Number).reverse();
  return text === "UNLIMITED" ? Infinity : s + 60 * (m + 60 * (h + 24 * d));
}

/** The amount of a resource in "cpu=2,mem=1.5G". Memory is in MiB. */
export function amount(list: string, tres: string) {
  const [, value = 0, unit] = new RegExp(`(?:^|,)${tres}=([\\d.]+)(G?)`).exec(list) ?? [];
  return Number(value) * (unit ? 1024 : 1);
}

/** "0,2-3" gives 0, 2 and 3. */
export const numbers = (ranges: string) => (ranges ? hosts(`x[${ranges}]`).map((it) => Number(it.slice(1))) : []);

/** The cores and whole GPUs that the running and suspended jobs have on each node. */
export function holdings() {
  return squeue("-t R,S", "JobID", "JobArrayID").flatMap(({ JobID, JobArrayID }) => {
    const records = sh(`scontrol -d show job ${JobID}`).split("\n\n");
    const own = records.find((it) => it.startsWith(`JobId=${JobID} `)) ?? "";
    return [...own.matchAll(/ Nodes=(\S+) CPU_IDs=(\S+) Mem=\d+ GRES=(.*)/g)].flatMap(([, nodes, cores, gres]) => {
      const shards = /shard.*\((.*)\)/.exec(gres)?.[1].split(",") ?? [];
      const parts = shards.flatMap((it, gpu) => (it.startsWith("0/") ? [] : gpu));
      const gpus = [...numbers(/gpu.*IDX:([\d,-]+)/.exec(gres)?.[1] ?? ""), ...parts];
      return hosts(nodes).map((node) => ({ id: JobArrayID, node, cores: numbers(cores), gpus }));
    });
  });
}
