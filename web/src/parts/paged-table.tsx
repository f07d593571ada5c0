// A table of jobs that the controller filters and sorts. The page has only the rows around those in view.
import { useRef, useState } from "preact/hooks";
import { request } from "../api/connection";
import type { Paged, Parameters } from "../api/paths";
import { type Query, type Refresh, useQuery } from "../api/query";
import { Export } from "./export";
import { plural } from "./format";
import { Loaded } from "./layout";
import { parameter, setParameter } from "./route";
import { Grid, type TableProps } from "./table";

const PAGE_ROWS = 150;

interface PagedProps<T> extends Omit<TableProps<T>, "rows"> {
  path: (page: Parameters) => string;
  defaultOrder: string;
  refresh?: Refresh;
  /** The command that lists the same jobs. */
  command: string;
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
  command,
}: PagedProps<T>) {
  const [scrolled, setScrolled] = useState({ selection: "", offset: 0 });
  const order = parameter("sort") || defaultOrder;
  const sort = order.endsWith(unique) ? order : `${order},${unique}`;
  const selection = path({ sort });
  const offset = scrolled.selection === selection ? scrolled.offset : 0;
  const page = useQuery<{ jobs: T[] } & Paged>(path({ sort, offset, limit: 3 * PAGE_ROWS }), refresh);
  const query = useLastPage(page, selection);
  const all = async () => (await request<{ jobs: T[] }>("GET", selection)).jobs;
  const onScroll = (row: number) =>
    setScrolled({ selection, offset: Math.max(0, Math.floor(row / PAGE_ROWS) - 1) * PAGE_ROWS });
  const onOrder = (order: string) => setParameter("sort", order);
  return (
    <Loaded query={query}>
      {({ jobs, page }) => (
        <>
          <Grid isVirtual rows={jobs} {...page} {...{ columns, empty, order, onOrder, onScroll, selection }} />
          {page.total > 0 && (
            <footer class="row muted">
              {plural(page.total, "row")}
              <Export name="jobs" columns={columns} rows={all} command={command} />
            </footer>
          )}
        </>
      )}
    </Loaded>
  );
}

/** While the next page of the same selection loads, the rows around it stay. */
function useLastPage<T>(query: Query<T>, selection: string): Query<T> {
  const last = useRef<{ selection: string; data?: T }>({ selection });
  if (query.data || last.current.selection !== selection) last.current = { selection, data: query.data };
  return { ...query, data: last.current.data };
}
