// Compiles only if `tx` has the type of the ORM whose folder replaces CHOSEN.
import { lock } from 'tenure';
import { SERIALIZABLE, db, read, write } from './CHOSEN/orm.ts';

await using held = await lock('a');
(await held.fencedWith(db, (tx) => read(tx), SERIALIZABLE)) satisfies number;
await held.fencedWith(db, (tx) => write(tx, 1));
// @ts-expect-error Its type is not any.
await held.fencedWith(db, (tx) => tx.missing);
// @ts-expect-error The result is a number.
(await held.fencedWith(db, read)) satisfies string;
// @ts-expect-error A URL is no ORM.
await held.fencedWith('postgres:///billing', () => {});
