// What a fake sidecar answers. It stands for the only pod of a group, which holds every lease.
'use strict';

const { LONGEST_KEY } = require('./arguments.cjs');
const { after } = require('./time.cjs');

/** @typedef {Record<string, any>} Body */
/** @typedef {{status: number, body: Body}} Response */
/**
 * @typedef {object} Granted
 * @property {object} owner the connection whose end unlocks it
 * @property {Body} claim
 * @property {string} [name] its key or lease
 * @property {string | undefined} [excludes] no two grants have the same
 * @property {string | undefined} [run]
 * @property {boolean} [lost]
 */

const VALID_MS = 3_600_000; // so that a breakpoint costs no grant
const NAME = 'test'; // of the group, the pod, and a lease that the program does not name
const SHARDS = 'shards';

/** @type {(body: Body) => Response} */
const ok = (body) => ({ status: 200, body });
/** @type {(reason: string, error?: string) => Response} */
const refusal = (reason, error = reason) => ({ status: 409, body: { reason, error, holder: NAME } });
/** @type {(generation: number, holder: string) => Body} */
const claimOf = (generation, holder) => ({ generation: `${generation}`, holder, remainingMs: { toRenewBy: VALID_MS } });
/** @param {string} text */
const durationMs = (text) => (text === 'forever' ? Infinity : parseInt(text, 10));

class FakeGrants {
  #count = 0;
  /** @type {Map<string, Granted>} */
  #grants = new Map();
  /** @type {Map<string, number>} their generations */
  #leases = new Map();
  #firstLease = ''; // a call that names no lease means this one
  /** @type {Map<string, string>} the grant of each key */
  #holds = new Map();
  /** @type {Set<string | undefined>} */
  #done = new Set();
  #holdEnded;

  /** @param {() => void} holdEnded */
  constructor(holdEnded) {
    this.#holdEnded = holdEnded;
  }

  /**
   * A request that is refused as busy changes nothing, and may be repeated.
   * @param {object} owner
   * @param {string} path
   * @param {Record<string, string>} fields
   * @returns {Response}
   */
  answer(owner, path, fields) {
    if (fields.run && !/^[!-~]{1,253}$/.test(fields.run)) {
      return { status: 400, body: { error: 'run: expected a run id of 1 to 253 printable characters without spaces' } };
    }
    if (Buffer.byteLength(fields.key ?? '') > LONGEST_KEY) {
      return { status: 400, body: { error: `key: expected 1 to ${LONGEST_KEY} bytes of UTF-8` } };
    }
    switch (path) {
      case '/v1/lock': case '/v1/once': return this.#lock(owner, fields);
      case '/v1/term': return this.#term(owner, fields);
      case '/v1/join': return this.#join(owner, Number(fields.shards));
      case '/v1/grant': case '/v1/shards': return this.#query(fields.grant);
      case '/v1/unlock': return this.#unlock(fields.grant, fields.code);
      case '/v1/schedule': return refusal('busy'); // it waits for a firing that never comes
      case '/v1/locks':
        return ok({ fresh: true, locks: [...this.#grants.values()].map(({ claim }) => ({ kind: 'lock', ...claim })) });
      default: return ok(this.#lease(fields.lease).claim);
    }
  }

  /** @param {object} owner */
  disconnect(owner) {
    for (const [id, grant] of this.#grants) if (grant.owner === owner) this.#grants.delete(id);
  }

  /**
   * A lost grant keeps other callers out until it is unlocked.
   * @param {string} [name]
   */
  lose(name) {
    const lease = name === this.#firstLease ? '' : name;
    if (lease === undefined) this.#leases.clear();
    else this.#leases.delete(lease);
    for (const grant of this.#grants.values()) {
      grant.lost ||= name === undefined || grant.name === (grant.claim.lease ? lease : name);
    }
  }

  /** @param {Body} more */
  #groupClaim(more) {
    const generation = ++this.#count;
    return { ...claimOf(generation, `${NAME}-${generation}`), group: NAME, ...more };
  }

  #lease(name = '') {
    this.#firstLease ||= name;
    const lease = name === this.#firstLease ? '' : name;
    const generation = this.#leases.get(lease) ?? ++this.#count;
    this.#leases.set(lease, generation);
    const status = { lease: name || this.#firstLease || NAME, identity: NAME, certainty: 'held' };
    return { lease, claim: { ...claimOf(generation, NAME), ...status } };
  }

  /** @param {string} [wanted] */
  #isTaken(wanted) {
    return Boolean(wanted) && [...this.#grants.values()].some(({ excludes }) => excludes === wanted);
  }

  /**
   * Grants it, unless it is busy or done.
   * @param {Granted} grant
   */
  #add(grant) {
    if (this.#isTaken(grant.excludes)) return refusal('busy', 'another caller in this process has it');
    if (this.#done.has(grant.run)) return refusal('done');
    grant.claim.grant = `g-${++this.#count}`;
    this.#grants.set(grant.claim.grant, grant);
    return this.#query(grant.claim.grant);
  }

  /**
   * @param {object} owner
   * @param {Record<string, string>} fields
   */
  #lock(owner, { key, run, holdAtLeast }) {
    if (this.#holds.has(key)) return refusal('busy', 'the key has a hold');
    const claim = this.#groupClaim({ key });
    const response = this.#add({ owner, claim, name: key, excludes: `key ${key}`, run: run && `${run} key ${key}` });
    const { grant } = response.body;
    if (grant && holdAtLeast) {
      this.#holds.set(key, grant);
      after(durationMs(holdAtLeast), () => {
        this.#endHold(grant);
        this.#holdEnded();
      }, { ref: false });
    }
    return response;
  }

  /** @param {string} id */
  #endHold(id) {
    for (const [key, grant] of this.#holds) if (grant === id) this.#holds.delete(key);
  }

  /**
   * @param {object} owner
   * @param {Record<string, string>} fields
   */
  #term(owner, fields) {
    const { lease, claim } = this.#lease(fields.lease);
    const run = fields.run && `${fields.run} lease ${lease}`;
    return this.#add({ owner, claim, name: lease, excludes: run && `run ${run}`, run });
  }

  /**
   * @param {object} owner
   * @param {number} count
   */
  #join(owner, count) {
    if (!(Number.isInteger(count) && count >= 1 && count <= 1024)) return { status: 400, body: { error: 'shards: expected 1 to 1024' } };
    for (let shard = 0; shard < count && !this.#isTaken(SHARDS); shard++) {
      this.#add({ owner, claim: this.#groupClaim({ shard, draining: false }) });
    }
    return this.#add({ owner, claim: this.#groupClaim({}), excludes: SHARDS });
  }

  /** @param {Granted} worker */
  #shardsOf(worker) {
    const owned = [...this.#grants.values()].filter((grant) => grant.owner === worker.owner && grant !== worker);
    return owned.map(({ claim }) => claim);
  }

  /** @param {string} id */
  #query(id) {
    const grant = this.#grants.get(id);
    if (!grant || grant.lost) return refusal('lost');
    return ok(grant.excludes === SHARDS ? { ...grant.claim, shards: this.#shardsOf(grant) } : grant.claim);
  }

  /**
   * @param {string} id
   * @param {string} [code]
   */
  #unlock(id, code) {
    if (Number(code)) this.#endHold(id);
    const grant = this.#grants.get(id);
    if (!grant) return refusal('lost');
    if (grant.excludes === SHARDS && !grant.lost) { // it drains until it disconnects
      for (const shard of this.#shardsOf(grant)) shard.draining = true;
      return ok({});
    }
    this.#grants.delete(id);
    const recorded = Boolean(grant.run) && code === '0';
    if (recorded) this.#done.add(grant.run);
    return ok({ recorded });
  }
}

module.exports = { FakeGrants, durationMs };
