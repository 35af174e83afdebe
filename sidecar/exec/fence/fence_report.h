// FenceReport: the checks of `tenure exec --test-fence`, and their results.
//
// Thread safety: a value.
#ifndef TENURE_FENCE_FENCE_REPORT_H_
#define TENURE_FENCE_FENCE_REPORT_H_

#include <string>
#include <vector>

namespace tenure::fence {

// From best to worst.
enum class Verdict { kPass, kSkipped, kWarning, kUntested, kFail };

const char* VerdictName(Verdict verdict);

struct FenceCheck {
  std::string name;
  Verdict verdict = Verdict::kUntested;
  std::string detail;
  std::string remedy;  // "" for a pass
};

class FenceReport {
 public:
  explicit FenceReport(bool tests_program) : tests_program_(tests_program) {}

  // A check keeps its worst verdict, with all the distinct reasons for it.
  void Add(FenceCheck check);
  void Pass(const std::string& name, const std::string& detail);
  // A warning about how the program may connect, unless it is tested itself.
  void Guess(const std::string& name, const std::string& detail,
             const std::string& remedy);
  // Accepts that this check is untested or has a warning. Any other verdict
  // stays.
  void Skip(const std::string& name);

  // Whether no check failed or is untested. False without any check.
  bool Passed() const;
  const std::vector<FenceCheck>& checks() const { return checks_; }

 private:
  bool tests_program_;
  std::vector<FenceCheck> checks_;
};

}  // namespace tenure::fence

#endif  // TENURE_FENCE_FENCE_REPORT_H_
