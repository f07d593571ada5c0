// Nodes as squares on a canvas. A square fills with its allocated CPUs or GPUs, and other states have a mark.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { capitalized, count, plural } from "../../parts/format";
import { useWidth } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link } from "../../parts/route";
import { colour, theme } from "../../parts/theme";
import { allocatedGpus, conditionOf, CONDITIONS, fullness, gpuCount, hasGpus, type Node, stateText } from "./node";

/** `pitch` is the distance between squares in CSS pixels. */
interface MapProps {
  nodes: Node[];
  pitch: number;
}

/** Squares of this size have their names below them. */
const PITCH_MAX = 50;

/** The pitch with which so many nodes cover about this area. */
export function pitchFor(nodes: number, { areaPx, pitchMin }: { areaPx: number; pitchMin: number }) {
  const pitch = Math.floor(Math.sqrt(areaPx / nodes));
  return pitch > sideOf(PITCH_MAX) ? PITCH_MAX : Math.max(pitchMin, pitch);
}

export function NodeMap({ nodes, pitch }: MapProps) {
  const box = useRef<HTMLDivElement>(null);
  const columns = Math.floor(useWidth(box) / pitch);
  const [at, setAt] = useState(-1);
  const node = nodes[at];
  const open = (node?: Node) => node && (location.hash = link(["nodes", node.name]));
  const indexAt = ({ offsetX, offsetY }: MouseEvent) =>
    offsetX < columns * pitch ? Math.floor(offsetY / pitch) * columns + Math.floor(offsetX / pitch) : -1;
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
    if (event.key === "Enter") open(node);
    if (!step || event.altKey) return;
    event.preventDefault();
    setAt(Math.max(0, Math.min(nodes.length - 1, at + step)));
  };
  const place = {
    left: `${(at % columns) * pitch}px`,
    top: `${Math.floor(at / columns) * pitch}px`,
    width: `${sideOf(pitch)}px`,
  };
  return (
    <div
      ref={box}
      class="map"
      role="application"
      tabIndex={0}
      aria-label={`Map of ${plural(nodes.length, "node")}. Arrow keys choose one, and Enter opens it.`}
      onKeyDown={onKeyDown}
      onFocus={() => setAt(Math.max(at, 0))}
      onBlur={() => setAt(-1)}
      onMouseMove={(event) => setAt(indexAt(event))}
      onMouseLeave={() => setAt(-1)}
      onClick={(event) => open(nodes[indexAt(event)])}
    >
      {columns > 0 && <Squares nodes={nodes} pitch={pitch} columns={columns} />}
      <div aria-live="polite">
        {node && (
          <div class={at % columns > columns / 2 ? "cursor right" : "cursor"} style={place}>
            <p>{describe(node)}</p>
          </div>
        )}
      </div>
    </div>
  );
}

export function MapLegend({ nodes }: { nodes: Node[] }) {
  const groups = groupBy(nodes, (node) => [conditionOf(node).name]);
  return (
    <div class="row legend">
      {[...CONDITIONS].reverse().map(({ name }) => {
        const members = groups.get(name);
        return (
          members && (
            <a key={name} href={link("nodes", { state: name })}>
              <Squares nodes={members.slice(0, 1)} pitch={16} columns={1} />
              {capitalized(name)} <b>{count(members.length)}</b>
            </a>
          )
        );
      })}
    </div>
  );
}

function describe(node: Node) {
  const { name, allocated_cpus, cpus, reason } = node;
  const gpus = hasGpus(node) ? `, ${allocatedGpus(node)} of ${gpuCount(node)} GPUs` : "";
  return `${name}: ${capitalized(stateText(node))}\n${allocated_cpus} of ${cpus} CPUs${gpus}\n${reason}`;
}

const sideOf = (pitch: number) => (pitch === PITCH_MAX ? pitch - 18 : Math.round(pitch * 0.86));

function Squares({ nodes, pitch, columns }: MapProps & { columns: number }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [width, height, side] = [columns * pitch, Math.ceil(nodes.length / columns) * pitch, sideOf(pitch)];
  useLayoutEffect(() => {
    const pen = canvas.current?.getContext("2d");
    if (!pen) return;
    const ratio = Math.min(2, devicePixelRatio);
    const scale = (ratio * side) / 10;
    Object.assign(pen.canvas, { width: width * ratio, height: height * ratio });
    if (pitch === PITCH_MAX) pen.font = "3.3px Inter, system-ui, sans-serif";
    nodes.forEach((node, at) => {
      pen.setTransform(scale, 0, 0, scale, (at % columns) * pitch * ratio, Math.floor(at / columns) * pitch * ratio);
      drawSquare(pen, node);
      if (pitch < PITCH_MAX) return;
      pen.fillStyle = colour("muted");
      pen.fillText(node.name, 0, 13.6, 15);
    });
  }, [nodes, pitch, columns, theme.value]);
  return <canvas ref={canvas} style={{ width: `${width}px`, height: `${height}px` }} />;
}

/** Draws into a square of 10. */
function drawSquare(pen: CanvasRenderingContext2D, node: Node) {
  const { tone, mark } = conditionOf(node);
  const share = mark ? 1 : fullness(node);
  // A mixed node must look neither empty nor full.
  const level = share > 0 && share < 1 ? 1.5 + 6 * share : 10 * share;
  pen.fillStyle = colour(tone);
  pen.globalAlpha = 0.22;
  pen.fillRect(0, 0, 10, 10 - level);
  pen.globalAlpha = 0.85;
  pen.fillRect(0, 10 - level, 10, level);
  pen.globalAlpha = 1;
  if (!mark) return;
  pen.strokeStyle = colour("surface");
  pen.stroke(mark);
}
