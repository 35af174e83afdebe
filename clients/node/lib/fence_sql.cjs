// The statements that call the fence's functions for one lease, lock or shard.
'use strict';

/** @typedef {keyof typeof KINDS} Kind */
/** @typedef {'begin' | 'pass'} Step */

// Each function takes the names of its kind, and then the generation and the holder.
const KINDS = {
  lease: { begin: 'begin_term', pass: 'pass', flag: '--lease' },
  lock: { begin: 'begin_lock', pass: 'pass_lock', flag: '--group' },
  shard: { begin: 'begin_shard', pass: 'pass_shard', flag: '--group' },
};
// The mark ends with the begin step's transaction. If `pass` still finds it, its cast fails.
const SET_MARK = "set_config('tenure.client_begin', 'outer transaction', true)";
const CHECK_MARK = "CAST(nullif(current_setting('tenure.client_begin', true), '') AS int)";

/** In hex, a text has nothing that an ORM would take for a quote or a placeholder. @param {string | number} value */
const bytesOf = (value) => `decode('${Buffer.from(String(value)).toString('hex')}','hex')`;
/** The collation "C" of convert_from would spread into the functions, and miss their index. @type {typeof bytesOf} */
const textOf = (value) => `convert_from(${bytesOf(value)},'UTF8') COLLATE "default"`;

class FenceSql {
  // At a higher isolation level, one of two concurrent first calls would fail with 40001.
  static BEFORE_BEGIN = ['SET TRANSACTION ISOLATION LEVEL READ COMMITTED', 'SET LOCAL statement_timeout = 0'];

  #kind;
  #names;

  /**
   * @param {Kind} kind
   * @param {(string | number)[]} names the lease; the group and key; or the group, shard and count
   */
  constructor(kind, names) {
    this.#kind = kind;
    this.#names = names;
  }

  /** The flag of `tenure fence postgres` that installs this fence, with its value. */
  get subject() {
    return `${KINDS[this.#kind].flag} ${this.#names[0]}`;
  }

  /**
   * @param {Step} step
   * @param {number} generation
   * @param {string} holder
   */
  withParameters(step, generation, holder) {
    const values = [...this.#names, generation, holder];
    return { text: `SELECT tenure.${KINDS[this.#kind][step]}(${values.map((_, index) => `$${index + 1}`).join(', ')})`, values };
  }

  /**
   * For an ORM: without parameters, whose syntax differs, and without a result of the type void.
   * @param {Step} step
   * @param {number} generation
   * @param {string} holder
   */
  asTexts(step, generation, holder) {
    const call = `tenure.${KINDS.lease[step]}(${this.#name()}, ${generation}, ${textOf(holder)})`;
    return step === 'begin' ? [...FenceSql.BEFORE_BEGIN, `SELECT ${SET_MARK} FROM ${call}`] : [`SELECT ${CHECK_MARK} FROM ${call}`];
  }

  #name() {
    const [first, second, third] = this.#names;
    if (this.#kind === 'lease') return textOf(first);
    if (this.#kind === 'lock') return `tenure.lock_name(${textOf(first)}, ${bytesOf(second)})`;
    return `tenure.shard_name(${textOf(first)}, ${Number(second)}, ${Number(third)})`;
  }
}

module.exports = { FenceSql };
