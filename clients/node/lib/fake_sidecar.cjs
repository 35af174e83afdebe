// FakeSidecar, and its exchanges in memory. All else works as with a real sidecar.
'use strict';

const { FakeGrants, durationMs } = require('./fake_grants.cjs');
const { after, onAbort } = require('./time.cjs');

/** @typedef {import('./exchange.cjs').Reply} Reply */

const PREFIX = '\0fake/'; // no variable can have this in its value
const CLOSED = { status: 404, body: { reason: 'lease', error: 'the fake sidecar is closed' } };

/** @type {Server[]} the last one answers new calls */
const installed = [];
let count = 0;

class Server {
  address = `${PREFIX}${++count}`;
  grants = new FakeGrants(() => this.settle());
  users = 0; // it is closed without any
  /** @type {Set<() => void>} each answers its request, or leaves it waiting */
  #waiting = new Set();

  settle() {
    for (const serve of this.#waiting) serve();
  }

  /**
   * @param {string} request the method and the target
   * @param {AbortSignal} [signal]
   * @returns {Promise<Reply>}
   */
  exchange(request, signal) {
    const { pathname, searchParams } = new URL(request.split(' ')[1], 'http://fake');
    const fields = Object.fromEntries(searchParams);
    const waitMs = durationMs(fields.wait ?? 'forever');
    /** @type {any} the part of a socket that a grant uses */
    const socket = {
      pending: true,
      destroy: () => {
        this.grants.disconnect(socket);
        this.settle();
      },
    };
    return new Promise((resolve) => {
      let forget = () => {};
      /** @type {(status: number, body: string) => void} */
      const finish = (status, body) => {
        this.#waiting.delete(serve);
        cancelTimeout();
        forget();
        resolve({ status, body, socket, connected: true, received: () => body });
      };
      const serve = (isLast = !waitMs) => {
        const { status, body } = this.users ? this.grants.answer(socket, pathname, fields) : CLOSED;
        if (body.reason !== 'busy' || isLast) finish(status, JSON.stringify(body));
      };
      const cancelTimeout = after(waitMs, () => serve(true));
      this.#waiting.add(serve);
      forget = onAbort(signal, () => finish(0, 'aborted'));
      this.settle();
    });
  }
}

/** '' unless a fake is installed. */
const fakeAddress = () => installed.at(-1)?.address ?? '';

/** @param {string} address */
const isFake = (address) => address.startsWith(PREFIX);

/** @type {(address: string, request: string, signal?: AbortSignal) => Promise<Reply>} */
const fakeExchange = (address, request, signal) =>
  (installed.find((server) => server.address === address) ?? new Server()).exchange(request, signal);

class FakeSidecar {
  #server;
  #closed = false;

  /** @param {Server} server */
  constructor(server) {
    if (!(server instanceof Server)) throw new TypeError('call FakeSidecar.install() instead of new');
    this.#server = server;
    if (++server.users === 1) installed.push(server);
  }

  static install() {
    return new FakeSidecar(new Server());
  }

  /** @param {string} [name] */
  lose(name) {
    this.#server.grants.lose(name);
  }

  close() {
    if (this.#closed) return;
    this.#closed = true;
    if (--this.#server.users) return;
    installed.splice(installed.indexOf(this.#server), 1);
    this.#server.settle();
  }

  [Symbol.dispose]() {
    this.close();
  }
}

/** The installed fake, or a new one. It lasts until all its users have closed it. */
const shareFake = () => new FakeSidecar(installed.at(-1) ?? new Server());

module.exports = { FakeSidecar, fakeAddress, fakeExchange, isFake, shareFake };
