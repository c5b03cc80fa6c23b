#include "operator/plan/cluster/saved_state.h"

#include <gmock/gmock.h>

namespace kube {
namespace {

// Goal: the ConfigMap keeps the keys and values that released operators read and write.
TEST(SavedState, HasAFixedForm) {
  const Json data = {{"spec", R"({"a":1})"},
                     {"given", "{}"},
                     {"image", "i"},
                     {"lock", "2"},
                     {"openListeners", R"(["client"])"},
                     {"generation", "7"},
                     {"working", "null"}};
  const SavedState saved = SavedState::read({{"data", data}});
  EXPECT_EQ(saved.phase, SecurityPhase::kUsesTls);
  EXPECT_EQ(saved.render(Names(Json::object()))["data"], data);
}

// Goal: a phase that cannot be read never disables security, but a Pod without one is unsecured.
TEST(SavedState, TakesAnUnknownPhaseForTheStrictest) {
  for (const char* text : {"", "4", "open"})
    EXPECT_EQ(SavedState::read({{"data", {{"lock", text}}}}).phase, SecurityPhase::kRequiresTls);
  EXPECT_EQ(security_phase_of(Json::object()), SecurityPhase::kUnsecured);
}

// Goal: a large spec cannot push a PVC's annotations past the limit of Kubernetes, and the phase is
// kept.
TEST(SavedState, CopiesALargeStateWithoutItsSpec) {
  const SavedState saved{.spec = {{"a", std::string(200'000, 'x')}},
                         .phase = SecurityPhase::kAcceptsTls};
  const SavedState copy =
      SavedState::read({{"data", Json::parse(saved.copy(Names(Json::object())))}});
  EXPECT_TRUE(copy.spec.is_null());
  EXPECT_EQ(copy.phase, SecurityPhase::kAcceptsTls);
}

}  // namespace
}  // namespace kube
