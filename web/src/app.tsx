// The frame around the views: the menu, the state of the connection, and the way to log in.
import { useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { controllerName, loginProblem, outage, session, type Session } from "./api/connection";
import { isLive } from "./api/events";
import { logOut, may } from "./api/session";
import { Overlays } from "./parts/action";
import { Failure, Heading } from "./parts/layout";
import { link, route } from "./parts/route";
import { switchTheme, theme } from "./parts/theme";
import { MENU } from "./views/menu";

export function App() {
  if (!session.value) return loginProblem.value === null ? null : <Login />;
  const [path = "", name] = route.value.segments;
  return (
    <>
      <div class="shell" key={`${path}/${name}`}>
        <Sidebar {...session.value} />
        <Main path={path} name={name} />
      </div>
      <Overlays />
    </>
  );
}

function Login() {
  return (
    <main class="card login">
      <span class="brand">Muster</span>
      <Heading title="Log in" />
      <p>{loginProblem} Run this on a login node, and open the link that it prints:</p>
      <pre>muster web</pre>
      <p class="row muted">
        If your site has single sign-on: <button onClick={() => location.reload()}>Reload</button>
      </p>
    </main>
  );
}

function Sidebar({ cluster, user, role, standby_token, other_clusters }: Session) {
  const [isOpen, setOpen] = useState(false);
  return (
    <aside class={isOpen ? "open" : ""}>
      <header class="row">
        <a class="brand" href="#/">
          {cluster}
        </a>
        <span class={`badge ${isLive.value ? "green" : "amber"}`}>
          {isLive.value ? ["Live", controllerName()].filter(Boolean).join(" · ") : "Connecting"}
        </span>
        <button class="end" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Menu
        </button>
      </header>
      <nav onClick={() => setOpen(false)}>
        {Object.entries(MENU).map(([group, views]) => (
          <>
            {group && <small>{group}</small>}
            {views
              .filter((view) => !view.needs || may(view.needs))
              .map(({ path, title, icon }) => (
                <a href={link(path)} aria-current={path === route.value.segments[0] && "page"}>
                  <svg viewBox="0 0 16 16" aria-hidden>
                    <path d={icon} />
                  </svg>
                  {title}
                </a>
              ))}
          </>
        ))}
        {other_clusters.length > 0 && <small>Other clusters</small>}
        {other_clusters.map(({ name, url }) => (
          <a href={url} rel="noreferrer">
            <svg viewBox="0 0 16 16" aria-hidden>
              <path d="M7 3H3v10h10V9M9 3h4v4M13 3 7 9" />
            </svg>
            {name}
          </a>
        ))}
      </nav>
      <footer class="row">
        <p>
          <b>{user}</b> <small>{role}</small>
        </p>
        <button onClick={switchTheme}>{theme.value === "dark" ? "Light" : "Dark"} theme</button>
        {standby_token && <button onClick={() => void logOut()}>Log out</button>}
      </footer>
    </aside>
  );
}

/** It takes the focus, so that the keyboard need not pass the menu in each view. */
function Main({ path, name }: { path: string; name?: string }) {
  const main = useRef<HTMLElement>(null);
  const error: unknown = useErrorBoundary()[0];
  useLayoutEffect(() => {
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, []);
  const { View = NotFound, Detail = NotFound } =
    Object.values(MENU)
      .flat()
      .find((view) => view.path === path) ?? {};
  const view = name ? <Detail name={name} /> : <View />;
  return (
    <main ref={main} class="stack" tabIndex={-1}>
      <OutageBanner />
      {error ? <Failure error={error} /> : view}
    </main>
  );
}

const NotFound = () => <Heading title="No such view" />;

function OutageBanner() {
  if (!outage.value) return null;
  const { controller, lacksLeader, isOver } = outage.value;
  const who = controller ? `Controller ${controller}` : "The cluster";
  const past = lacksLeader ? "reached no leader" : "did not answer";
  const present = lacksLeader ? "answers, but reaches no leader." : "does not answer. Reconnecting.";
  return (
    <p class={`note banner row ${isOver ? "blue" : "amber"}`} role="alert">
      {isOver
        ? `${who} ${past}. The page continues${controller && ` with ${controllerName()}`}.`
        : `${who} ${present} What you see may be out of date.`}
      {isOver && (
        <button class="end" onClick={() => (outage.value = null)}>
          Dismiss
        </button>
      )}
    </p>
  );
}
