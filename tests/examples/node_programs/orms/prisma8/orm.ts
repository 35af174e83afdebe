import postgres from '@prisma/orm-postgres/runtime';
import { contractFromJson } from '@prisma/orm-postgres/static';
import type { TransactionOf } from 'tenure';
import type { Contract } from './contract.d.js';
import json from './contract.json' with { type: 'json' };

export const db = postgres({ contract: contractFromJson<Contract>(json), url: `postgres:///${process.env.PGDATABASE}` });
type Tx = TransactionOf<typeof db>;

export const SERIALIZABLE = { isolationLevel: 'Serializable' };
export const PATIENT = undefined;
export const transaction = (work: (tx: Tx) => Promise<unknown>) => db.transaction(work);
export const read = async (tx: Tx) => (await tx.orm.public.account.first({ id: 1 }))!.settled;
export const write = (tx: Tx, settled: number) => tx.orm.public.account.where({ id: 1 }).updateAll({ settled });
export const execute = (tx: Tx, sql: string) => tx.execute(tx.raw.sql(Object.assign([sql], { raw: [sql] })).affectedCount().build());
export const close = () => db.close();
