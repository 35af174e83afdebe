// The ORM that the variable ORM names. Each has the same exports: its client `db`, the options SERIALIZABLE
// and PATIENT, an unfenced `transaction`, and what a transaction does with the table `account`.
export default await import(`./${process.env.ORM}/orm.ts`);
