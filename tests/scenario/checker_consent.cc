// A node takes a pool by its partner's consent only after that partner has received the question.
#include <fmt/core.h>

#include <array>
#include <cstdint>
#include <optional>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class Consent final : public Checker {
 public:
  void on_published(World& /*world*/, NodeIndex node, const ccm::AgentBlockLayout& block) override {
    for (std::optional<Status>& question : questions_.at(node)) {
      if (!question) question = Status{block.agent_life, block.serial};
    }
  }

  void on_told(World& /*world*/, NodeIndex node, const ccm::AgentBlockLayout& block, bool /*notice*/) override {
    received_.at(1 - node) = {block.agent_life, block.serial};
  }

  void on_record(World& world, NodeIndex node, const agent::Record& record) override {
    for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
      if (!record.text.starts_with(world.plan(pool).name.text() + ":")) continue;
      std::optional<Status>& question = questions_.at(node).at(pool);
      if (record.text.contains(" -> asking:")) question.reset();
      if (!record.text.contains("asking -> acquiring: the partner confirmed")) continue;
      const Status& received = received_.at(node);
      if (!question || received.run_id != question->run_id || received.serial < question->serial)
        world.violation(fmt::format("{} takes {} by consent, but its partner has not received the question",
                                    world.name(node), world.plan(pool).name.view()));
    }
  }

 private:
  struct Status {
    std::uint64_t run_id = 0;
    std::uint64_t serial = 0;
  };

  // By the node that has published the status.
  std::array<Status, World::kNodes> received_{};
  // The first status after the node has begun to ask; empty until that is published.
  std::array<std::array<std::optional<Status>, kAllPools>, World::kNodes> questions_{};
};

}  // namespace

std::unique_ptr<Checker> consent_checker() { return std::make_unique<Consent>(); }

}  // namespace hapair::world
