// The input is the words of a check, one a line, and also a gRPC server's
// response.
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/exec/probe/grpc_health.h"
#include "sidecar/exec/probe/probe_check.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {

void WrappedProbeInput(std::string_view bytes) {
  if (const auto check = probe::ParseProbeCheck(Split(bytes, '\n'))) {
    Expect(check->command.empty() ==
               (check->kind != probe::ProbeCheck::Kind::kExec),
           "only an exec check has a command", std::string(bytes));
    for (const auto& [name, value] : check->headers) {
      Expect(!(name + value).contains('\r'), "a header is one line", value);
    }
  }
  if (const auto checks = probe::ParseTrialChecks(bytes)) {
    Expect(!checks->startup || checks->startup->Allowance().count() > 0,
           "a startup probe allows some time", std::string(bytes));
  }
  if (const auto hook = probe::ParsePreStop(std::string(bytes))) {
    Expect(!probe::OnlySleeps(*hook) || bytes.contains("sleep"),
           "a hook that only sleeps says so", std::string(bytes));
  }
  std::string reply;
  const auto at_once = probe::GrpcHealthReader().Add(bytes, &reply);
  probe::GrpcHealthReader reader;
  std::optional<Result<void>> in_pieces;
  for (; !bytes.empty() && !in_pieces; bytes.remove_prefix(1)) {
    in_pieces = reader.Add(bytes.substr(0, 1), &reply);
  }
  Expect(at_once.has_value() == in_pieces.has_value() &&
             (!at_once || at_once->has_value() == in_pieces->has_value()),
         "the verdict does not depend on how the bytes arrive", reply);
}

}  // namespace tenure::fuzz
