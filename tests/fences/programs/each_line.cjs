// Runs each line of standard input in a pool of node-pg or mysql2 at its defaults, and prints the
// outcome. mysql2 reads DATABASE_URL, and node-pg the PG* variables.
const { createInterface } = require("node:readline");

const pools = {
  // Without a listener, the loss of an idle connection ends the program.
  pg: () => new (require("pg").Pool)().on("error", () => {}),
  mysql2: () => require("mysql2/promise").createPool(process.env.DATABASE_URL),
};

async function main() {
  const pool = pools[process.argv[2]]();
  for await (const sql of createInterface({ input: process.stdin })) {
    try {
      await pool.query(sql);
      console.log("ok");
    } catch (error) {
      console.log("failed", JSON.stringify(error.message));
    }
  }
  await pool.end();
}

main();
