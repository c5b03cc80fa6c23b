// Each test describes the files of one kind of host or container, and checks the limits found.
#include "common/host/cgroup.h"

#include <gtest/gtest.h>

#include <map>

namespace host {
namespace {

using Files = std::map<std::string, std::string>;

constexpr const char* kV2Mount = "30 23 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw\n";

CgroupLimits limits_of(const std::string& cgroups, const std::string& mounts, Files files) {
  files["/proc/self/cgroup"] = cgroups;
  files["/proc/self/mountinfo"] = mounts;
  return cgroup_limits([&](const std::string& path) { return files[path]; });
}

// Goal: the lowest limit on the way to the root counts, and a sibling's does not.
TEST(Cgroup, TakesTheLowestLimitOfTheAncestorsInV2) {
  EXPECT_EQ(limits_of("0::/pods/a:b\n", kV2Mount,
                      {{"/cg/pods/memory.max", "1000\n"},
                       {"/cg/pods/cpu.max", "800000 100000\n"},
                       {"/cg/pods/a:b/memory.max", "max\n"},
                       {"/cg/pods/a:b/cpu.max", "150000 100000\n"},
                       {"/cg/pods/a/memory.max", "5\n"}}),
            (CgroupLimits{2, 1000}));
}

// Goal: in a cgroup namespace the limits are at the mount point, and memory.high is one of them.
TEST(Cgroup, ReadsTheRootOfANamespace) {
  const Files files{{"/cg/memory.max", "1000\n"},
                    {"/cg/memory.high", "900\n"},
                    {"/cg/cpu.max", "50000 100000\n"}};
  EXPECT_EQ(limits_of("0::/\n", kV2Mount, files), (CgroupLimits{1, 900}));
  EXPECT_EQ(limits_of("0::/../other\n", kV2Mount, files), CgroupLimits());
}

// Goal: Docker with v1 mounts the container's cgroup, while /proc has its path on the host.
TEST(Cgroup, FindsABindMountedRootInV1) {
  const std::string mounts =
      "1 0 0:1 /docker/ab /my\\040cg/cpu ro master:1 - cgroup cgroup rw,cpu,cpuacct\n"
      "2 0 0:2 /docker/ab /my\\040cg/memory ro - cgroup cgroup rw,memory\n"
      "3 0 0:2 /docker/a /other ro - cgroup cgroup rw,memory\n";
  const std::string cgroups = "5:cpuset:/\n4:cpu,cpuacct:/docker/ab\n3:memory:/docker/ab/in\n";
  Files files{{"/my cg/cpu/cpu.cfs_quota_us", "300000\n"},
              {"/my cg/cpu/cpu.cfs_period_us", "100000\n"},
              {"/my cg/memory/in/memory.limit_in_bytes", "1000\n"},
              {"/other/memory.limit_in_bytes", "5\n"}};
  EXPECT_EQ(limits_of(cgroups, mounts, files), (CgroupLimits{3, 1000}));
  files["/my cg/memory/memory.stat"] = "rss 1\nhierarchical_memory_limit 700\n";
  EXPECT_EQ(limits_of(cgroups, mounts, files), (CgroupLimits{3, 700}));
}

// Goal: each controller of a hybrid host is found in its own hierarchy.
TEST(Cgroup, CombinesBothVersions) {
  EXPECT_EQ(
      limits_of("3:memory:/m\n0::/u\n",
                std::string(kV2Mount) + "2 0 0:2 / /v1 rw - cgroup cgroup rw,memory\n",
                {{"/v1/m/memory.limit_in_bytes", "1000\n"}, {"/cg/u/cpu.max", "4000 1000\n"}}),
      (CgroupLimits{4, 1000}));
}

// Goal: the kernel's words for no limit, missing files and nonsense all mean that there is none.
TEST(Cgroup, FindsNoLimitWhereThereIsNone) {
  EXPECT_EQ(limits_of("", "", {}), CgroupLimits());
  EXPECT_EQ(limits_of("0::/a\n", kV2Mount, {}), CgroupLimits());
  EXPECT_EQ(limits_of("0\n::\n", "- cgroup2\n1 0 0:1 \\ \\9 rw - cgroup2 x rw", {}),
            CgroupLimits());
  for (const char* cpu : {"max 100000\n", "100 0\n", "100\n", "1x 1\n"})
    EXPECT_EQ(limits_of("0::/\n", kV2Mount, {{"/cg/cpu.max", cpu}}), CgroupLimits()) << cpu;
  EXPECT_EQ(limits_of("1:cpu,memory:/\n", "2 0 0:2 / /v1 rw - cgroup cgroup rw,cpu,memory\n",
                      {{"/v1/memory.limit_in_bytes", "9223372036854771712\n"},
                       {"/v1/cpu.cfs_quota_us", "-1\n"},
                       {"/v1/cpu.cfs_period_us", "100000\n"}}),
            CgroupLimits());
}

}  // namespace
}  // namespace host
