#include "sidecar/support/os/process_entry.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <map>
#include <optional>

namespace tenure::exec {
namespace {

// A table of processes in /proc's place.
class Processes {
 public:
  os::ProcessName Add(pid_t pid, pid_t parent, std::uint64_t started) {
    entries_[pid] = os::ProcessEntry{{pid, started}, parent, 'S', 1};
    return {pid, started};
  }
  void Remove(pid_t pid) { entries_.erase(pid); }
  os::Lineage From(pid_t root) {
    return os::Lineage(root, [this](pid_t pid) {
      const auto found = entries_.find(pid);
      return found == entries_.end() ? std::optional<os::ProcessEntry>()
                                     : found->second;
    });
  }

 private:
  std::map<pid_t, os::ProcessEntry> entries_;
};

TEST(ReadProcess, TellsOfThisProcess) {
  const auto entry = os::ReadProcess(::getpid());
  ASSERT_TRUE(entry);
  EXPECT_EQ(entry->name.pid, ::getpid());
  EXPECT_EQ(entry->parent, ::getppid());
  EXPECT_TRUE(entry->Alive());
  EXPECT_GT(entry->name.started, 0U);
}

TEST(Lineage, ConfirmsChildrenAndTheirs) {
  Processes table;
  const os::ProcessName child = table.Add(10, 1, 100);
  const os::ProcessName grandchild = table.Add(11, 10, 110);
  os::Lineage lineage = table.From(1);
  EXPECT_FALSE(lineage.Confirm(grandchild)) << "its parent may be a stranger";
  EXPECT_TRUE(lineage.Confirm(child));
  EXPECT_TRUE(lineage.Confirm(grandchild));
}

TEST(Lineage, ANumberThatIsUsedAgainIsAnother) {
  Processes table;
  const os::ProcessName child = table.Add(10, 1, 100);
  table.Add(10, 1, 200);
  EXPECT_FALSE(table.From(1).Confirm(child));
}

// The child of the command died, a stranger got its number, and has a child.
TEST(Lineage, ChildrenOfAStrangerWithAParentsNumberAreNotBelow) {
  Processes table;
  const os::ProcessName child = table.Add(10, 1, 100);
  os::Lineage lineage = table.From(1);
  ASSERT_TRUE(lineage.Confirm(child));
  table.Add(10, 500, 200);
  const os::ProcessName strangers = table.Add(12, 10, 210);
  EXPECT_FALSE(lineage.Confirm(strangers));
}

TEST(Lineage, AnOrphanThatCameToTheRootIsBelowIt) {
  Processes table;
  const os::ProcessName child = table.Add(10, 1, 100);
  os::Lineage lineage = table.From(1);
  ASSERT_TRUE(lineage.Confirm(child));
  table.Remove(10);
  EXPECT_TRUE(lineage.Confirm(table.Add(11, 1, 110)));
}

}  // namespace
}  // namespace tenure::exec
