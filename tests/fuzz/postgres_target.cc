// The input is PGOPTIONS, then after a zero byte a holder.
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/exec/fence/postgres_options.h"
#include "sidecar/support/base/text.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {

void PostgresOptionsText(std::string_view bytes) {
  const std::string_view inherited =
      TakeUntil(&bytes, std::string_view("\0", 1));
  const std::vector<fence::Term> terms = {
      {"billing", "42", std::string(bytes)}};
  const fence::PostgresOptions made =
      fence::WithPostgresTerms(inherited, terms);
  const std::vector<std::string> arguments =
      fence::SplitPostgresOptions(made.options);
  Expect(arguments.size() >= 2 && arguments[arguments.size() - 2] == "-c" &&
             arguments.back() == "tenure.term=" + made.terms,
         "the server reads the terms as the last setting", made.options);
  Expect(Split(made.terms, ',').back().starts_with("billing/42/"),
         "a holder cannot add a term", made.terms);
  Expect(fence::WithPostgresTerms(made.options, terms).options == made.options,
         "a nested exec of the same term changes nothing", made.options);
}

}  // namespace tenure::fuzz
