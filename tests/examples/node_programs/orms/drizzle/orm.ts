import { drizzle } from 'drizzle-orm/node-postgres';
import { integer, pgTable } from 'drizzle-orm/pg-core';
import pg from 'pg';
import type { TransactionOf } from 'tenure';

const account = pgTable('account', { id: integer().primaryKey(), settled: integer().notNull() });
export const db = drizzle({ client: new pg.Pool().on('error', console.error) });
type Tx = TransactionOf<typeof db>;

export const SERIALIZABLE = { isolationLevel: 'serializable' };
export const PATIENT = undefined;
export const transaction = (work: (tx: Tx) => Promise<unknown>) => db.transaction(work);
export const read = async (tx: Tx) => (await tx.select().from(account))[0].settled;
export const write = (tx: Tx, settled: number) => tx.update(account).set({ settled });
export const execute = (tx: Tx, sql: string) => tx.execute(sql);
export const close = () => db.$client.end();
