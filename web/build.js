// Bundles src/ into dist/. An unchanged dist/ is not touched, because cargo would compile the controller again.
import { build } from "esbuild";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";

const LIBRARIES = ["preact", "@preact/signals", "@preact/signals-core", "uplot"];
const read = (path) => readFileSync(path, "utf8");
const licences = LIBRARIES.map((name) => `======== ${name}\n${read(`node_modules/${name}/LICENSE`).trim()}\n`);

const { outputFiles, metafile } = await build({
  entryPoints: ["src/main.tsx", "src/icon.svg"],
  entryNames: "[name]-[hash]",
  outdir: "dist/assets",
  loader: { ".svg": "copy" },
  target: ["chrome116", "firefox124", "safari17.4"],
  // deploy/package/notices.sh copies this comment.
  banner: { js: `/*!\n${licences.join("\n")}*/` },
  bundle: true,
  minify: true,
  metafile: true,
  write: false,
});

const folders = ["src/", ...LIBRARIES.map((name) => `node_modules/${name}/`)];
const unlisted = Object.keys(metafile.inputs).find((path) => !folders.some((folder) => path.startsWith(folder)));
if (unlisted) throw new Error(`${unlisted} is bundled without its licence: add it to LIBRARIES`);

const asset = (ending) => `assets/${basename(outputFiles.find((file) => file.path.endsWith(ending)).path)}`;
const page = read("src/index.html").replace(/ASSET(\.\w+)/g, (_, ending) => asset(ending));
const files = [...outputFiles, { path: "dist/index.html", text: page }];
if (files.some(({ path, text }) => !existsSync(path) || read(path) !== text)) {
  rmSync("dist/assets", { recursive: true, force: true });
  mkdirSync("dist/assets", { recursive: true });
  for (const { path, text } of files) writeFileSync(path, text);
}
