// A table of jobs that the controller filters and sorts. The page has only the rows around those in view.
import { useState } from "preact/hooks";
import { ApiError } from "../api/answer";
import { request } from "../api/connection";
import type { Paged, Parameters } from "../api/paths";
import { type Refresh, useQuery } from "../api/query";
import { Export } from "./export";
import { plural } from "./format";
import { Empty, Loaded } from "./layout";
import { parameter, setParameter } from "./route";
import { Grid, type TableProps } from "./table";

const PAGE_ROWS = 150;

interface PagedProps<T> extends Omit<TableProps<T>, "rows"> {
  path: (page: Parameters) => string;
  defaultOrder: string;
  refresh?: Refresh;
  /** A field that differs in all rows. It breaks ties, so that pages fit together. */
  unique?: string;
}

export function PagedTable<T>({
  path,
  defaultOrder,
  refresh = "jobs",
  unique = "job_id",
  columns,
  empty,
}: PagedProps<T>) {
  const [offset, setOffset] = useState(0);
  const order = parameter("sort") || defaultOrder;
  const sort = order.endsWith(unique) ? order : `${order},${unique}`;
  const query = useQuery<{ jobs: T[] } & Paged>(path({ sort, offset, limit: 3 * PAGE_ROWS }), refresh);
  const selection = path({ sort });
  const all = async () => (await request<{ jobs: T[] }>("GET", selection)).jobs;
  const onScroll = (row: number) => setOffset(Math.max(0, Math.floor(row / PAGE_ROWS) - 1) * PAGE_ROWS);
  const onOrder = (order: string) => setParameter("sort", order);
  // A search for an id is answered with "not found".
  if (query.error instanceof ApiError && query.error.status === 404) return <Empty>{empty}</Empty>;
  return (
    <Loaded query={query}>
      {({ jobs, page }) => (
        <>
          <Grid isVirtual rows={jobs} {...page} {...{ columns, empty, order, onOrder, onScroll, selection }} />
          {page.total > 0 && (
            <footer class="row muted">
              {plural(page.total, "row")}
              <Export name="jobs" columns={columns} rows={all} />
            </footer>
          )}
        </>
      )}
    </Loaded>
  );
}
