// Runs each line of standard input with go-sql-driver/mysql and the pool of database/sql at their
// defaults, and prints the outcome.
package main

import (
	"bufio"
	"database/sql"
	"fmt"
	"log"
	"os"

	_ "github.com/go-sql-driver/mysql"
)

func main() {
	pool, err := sql.Open("mysql", os.Getenv("DATABASE_DSN"))
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if _, err := pool.Exec(lines.Text()); err != nil {
			fmt.Printf("failed %q\n", err)
		} else {
			fmt.Println("ok")
		}
	}
}
