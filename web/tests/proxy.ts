// A proxy for single sign-on. It serves the page below a prefix, adds its user's token, and takes any controller that answers.
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, request } from "node:https";
import { pipeline } from "node:stream";
import { sh } from "./site";

const PREFIX = "/hpc";
const CONTROLLERS = 3;

export class SignOnProxy {
  /** Without a user, it redirects to the provider's form. */
  user?: string;
  audience = "hpc";
  private failures = 0;
  private keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
  private server = createServer({ key: sh("cat proxy.key"), cert: sh("cat proxy.pem") }, this.serve.bind(this));

  get jwks() {
    return JSON.stringify({ keys: [{ ...this.keys.publicKey.export({ format: "jwk" }), kid: "one" }] });
  }

  /** Returns the URL of the page. */
  async listen() {
    await once(this.server.listen(0, "127.0.0.1").unref(), "listening");
    return `https://127.0.0.1:${this.server.address().port}${PREFIX}/`;
  }

  private serve(from: IncomingMessage, to: ServerResponse) {
    if (!from.url?.startsWith(PREFIX)) return to.end("The provider's form");
    if (!this.user) return to.writeHead(302, { location: "/sign-in" }).end();
    const { failures } = this;
    const host = `127.0.0.${1 + (failures % CONTROLLERS)}:6830`;
    const headers = { ...from.headers, host, authorization: `Bearer ${this.token()}` };
    const onward = request(`https://${host}${from.url.slice(PREFIX.length)}`, { method: from.method, headers });
    onward.on("response", (answer) => pipeline(answer, to.writeHead(answer.statusCode, answer.headers), () => {}));
    onward.on("error", () => {
      this.failures = failures + 1;
      if (!to.headersSent) to.writeHead(502).end("Bad Gateway");
    });
    from.pipe(onward);
  }

  private token() {
    const exp = Math.floor(Date.now() / 1000) + 300;
    const claims = { preferred_username: this.user, iss: "provider", aud: [this.audience], exp };
    const encoded = (part: object) => Buffer.from(JSON.stringify(part)).toString("base64url");
    const text = `${encoded({ alg: "RS256", kid: "one" })}.${encoded(claims)}`;
    return `${text}.${sign("sha256", Buffer.from(text), this.keys.privateKey).toString("base64url")}`;
  }
}
