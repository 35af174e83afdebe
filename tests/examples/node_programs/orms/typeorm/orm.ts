import type { TransactionOf } from 'tenure';
import { DataSource, EntitySchema } from 'typeorm';

const account = new EntitySchema<{ id: number; settled: number }>({
  name: 'account',
  columns: { id: { type: 'int', primary: true }, settled: { type: 'int' } },
});
export const db = await new DataSource({ type: 'postgres', database: process.env.PGDATABASE, entities: [account] }).initialize();
type Tx = TransactionOf<typeof db>;

export const SERIALIZABLE = 'SERIALIZABLE';
export const PATIENT = undefined;
export const transaction = (work: (tx: Tx) => Promise<unknown>) => db.transaction(work);
export const read = async (tx: Tx) => (await tx.findOneByOrFail(account, { id: 1 })).settled;
export const write = (tx: Tx, settled: number) => tx.save(account, { id: 1, settled });
export const execute = (tx: Tx, sql: string) => tx.query(sql);
export const close = () => db.destroy();
