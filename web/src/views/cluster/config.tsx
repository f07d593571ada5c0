// The versions of the configuration, their files and their differences.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, date, linked, MINOR, text } from "../../parts/column";
import { Select } from "../../parts/filters";
import { Card, Empty, Heading, Loaded } from "../../parts/layout";
import { link, parameter } from "../../parts/route";
import { Table } from "../../parts/table";

interface Version {
  version: number;
  applied_ms: number;
  by_user: string;
  host: string;
  source: string;
  why: string;
}

const COLUMNS: Column<Version>[] = [
  linked(
    "Version",
    (it) => `Version ${it.version}`,
    (it) => link(["config", it.version]),
  ),
  date("Applied", (it) => it.applied_ms / 1000),
  text("By", (it) => it.by_user),
  text("Host", (it) => it.host, MINOR),
  text("Source", (it) => it.source, MINOR),
  text("Reason", (it) => it.why),
];

const useVersions = () => useQuery<{ versions: Version[] }>(muster("config/versions", { sort: "-version" }), "often");

export function ConfigVersions() {
  return (
    <>
      <Heading title="Configuration" />
      <Card>
        <Loaded query={useVersions()}>
          {({ versions }) => <Table columns={COLUMNS} rows={versions} empty="There is no version yet." />}
        </Loaded>
      </Card>
    </>
  );
}

export function ConfigVersion({ name }: { name: string }) {
  const query = useQuery<{ files: { path: string; text: string }[] }>(muster(["config", "version", name]), "seldom");
  const older =
    useVersions().data?.versions.flatMap(({ version }) => (version < Number(name) ? `${version}` : [])) ?? [];
  const from = parameter("from") || older[0];
  const choice = (
    <Select name="from" label="Compare with" options={older.map((it, at) => [at ? it : "", `Since version ${it}`])} />
  );
  return (
    <>
      <Heading title={`Configuration version ${name}`} />
      {from && (
        <Card title="Differences" aside={choice}>
          <Differences from={from} to={name} />
        </Card>
      )}
      <Loaded query={query}>
        {({ files }) =>
          files.map((file) => (
            <Card title={file.path}>
              <pre>{file.text}</pre>
            </Card>
          ))
        }
      </Loaded>
    </>
  );
}

function Differences({ from, to }: { from: string; to: string }) {
  const line = (text: string) => <span class={{ "+": "green", "-": "red" }[text.charAt(0)]}>{text}</span>;
  return (
    <Loaded query={useQuery<{ lines: string[] }>(muster("config/diff", { from, to }), "seldom")}>
      {({ lines }) =>
        lines.length ? <pre class="diff">{lines.map(line)}</pre> : <Empty>The settings are the same.</Empty>
      }
    </Loaded>
  );
}
