#include <gtest/gtest.h>

#include "operator/shell/kube_http.h"

namespace kube {
namespace {

// Goal: checks write nothing, and a creation is not forced.
TEST(HttpForms, OfChecksAndCreations) {
  const auto target = [](const ApiCall& call) { return form_of(call).target; };
  const std::string pods = "/api/v1/namespaces/n/pods";
  EXPECT_EQ(target({Verb::kTry, &kPods, "n"}), pods + "?dryRun=All&fieldValidation=Strict");
  EXPECT_EQ(target({Verb::kTryApply, &kPods, "n", "a"}),
            pods + "/a?fieldManager=moldau-operator&force=true&dryRun=All");
  ApiCall call{Verb::kApply, &kPods, "n", "a"};
  call.force = false;
  EXPECT_EQ(target(call), pods + "/a?fieldManager=moldau-operator");
  call = {Verb::kList, &kPods, "n"};
  call.only_name = "a";
  EXPECT_EQ(target(call), pods + "?fieldSelector=metadata.name%3Da");
}

}  // namespace
}  // namespace kube
