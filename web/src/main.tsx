// Muster's web page. It is a client of the REST API, and has no rule about jobs or rights.
// From the bottom up: api/ talks to the controllers, parts/ has tables, forms and charts, views/ has what a URL shows.
import { render } from "preact";
import "uplot/dist/uPlot.min.css";
import { followEvents } from "./api/events";
import { keepSession } from "./api/session";
import { App } from "./app";
import "./style/base.css";
import "./style/shell.css";
import "./style/parts.css";
import "./style/table.css";
import "./style/views.css";

keepSession();
followEvents();
render(<App />, document.body);
