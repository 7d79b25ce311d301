// A node takes a pool by its partner's consent only after that partner has received the question.
#include <fmt/core.h>

#include <array>
#include <cstdint>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class Consent final : public Checker {
 public:
  void on_published(World& /*world*/, NodeIndex node, const ccm::AgentBlockLayout& block) override {
    published_.at(node) = {block.agent_life, block.serial};
  }

  void on_told(World& /*world*/, NodeIndex node, const ccm::AgentBlockLayout& block, bool /*notice*/) override {
    received_.at(1 - node) = {block.agent_life, block.serial};
  }

  void after_event(World& world) override {
    for (; read_ < world.told().size(); ++read_) {
      const Told& told = world.told()[read_];
      for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
        const std::string& text = told.record.text;
        if (!text.starts_with(world.plan(pool).name.text() + ":")) continue;
        Status& question = questions_.at(told.node).at(pool);
        if (text.contains(" -> asking:")) question = published_.at(told.node);
        const Status& received = received_.at(told.node);
        if (text.contains("asking -> acquiring: the partner confirmed") &&
            (received.run_id != question.run_id || received.serial < question.serial))
          world.violation(fmt::format("{} takes {} by consent, but its partner has not received the question",
                                      world.name(told.node), world.plan(pool).name.view()));
      }
    }
  }

 private:
  struct Status {
    std::uint64_t run_id = 0;
    std::uint64_t serial = 0;
  };

  // By the node that has published the status.
  std::array<Status, World::kNodes> published_{};
  std::array<Status, World::kNodes> received_{};
  std::array<std::array<Status, kAllPools>, World::kNodes> questions_{};
  std::size_t read_ = 0;
};

}  // namespace

std::unique_ptr<Checker> consent_checker() { return std::make_unique<Consent>(); }

}  // namespace hapair::world
