#include "agent/daemon/resources/vetoes.h"

#include <utility>

#include "agent/base/os/file_trust.h"
#include "agent/base/os/process_table.h"
#include "agent/base/os/secrets.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

// The reason for a veto; empty if the program allows the move.
std::string objection(const VetoConfig& veto, const ProcessResult& result) {
  const bool none = result.succeeded();
  return none ? "" : objection_of(without_secrets(result, secrets_in_command(veto.program)), "it");
}

}  // namespace

Vetoes::Vetoes(sd_event* loop, ProcessRunner& runner, const std::vector<PoolConfig>& pools, const NodeName& node,
               const NodeName& partner, Done done)
    : loop_(loop), runner_(&runner), pools_(&pools), node_(&node), partner_(&partner), done_(std::move(done)) {}

void Vetoes::ask(PoolIndex pool) {
  HAPAIR_CHECK(!rounds_.contains(pool) && !(*pools_)[pool].vetoes.empty(), "one question at a time");
  rounds_[pool] = {};
  run_next(pool);
  if (!rounds_.at(pool).running) soon_ = call_soon(loop_, on_soon, this);
}

// Reports the result for each pool for which no program was started, because all are still hung.
int Vetoes::on_soon(sd_event_source*, void* context) {
  auto* self = static_cast<Vetoes*>(context);
  self->soon_.reset();
  std::vector<PoolIndex> over;
  for (const auto& [pool, round] : self->rounds_) {
    if (!round.running) over.push_back(pool);
  }
  for (const PoolIndex pool : over) self->finish(pool);
  return 0;
}

void Vetoes::finish(PoolIndex pool) {
  std::vector<std::string> output_text = std::move(rounds_.at(pool).output_text);
  rounds_.erase(pool);
  done_(pool, std::move(output_text));
}

// A program that hangs in the kernel is not started again.
bool Vetoes::hangs(const std::string& program) {
  const auto group = left_behind_.find(program);
  if (group == left_behind_.end()) return false;
  if (group_exists(group->second)) return true;
  left_behind_.erase(group);
  return false;
}

void Vetoes::run_next(PoolIndex pool) {
  Round& round = rounds_.at(pool);
  const auto& vetoes = (*pools_)[pool].vetoes;
  while (round.next < vetoes.size() && hangs(vetoes[round.next].program.front())) {
    round.output_text.push_back(vetoes[round.next].name + " says: its previous call is still blocked in the kernel");
    ++round.next;
  }
  if (round.next == vetoes.size()) return;
  const PoolConfig& config = (*pools_)[pool];
  const VetoConfig& veto = config.vetoes[round.next];
  ProcessSpec spec{
      .argv = veto.program,
      .environment = usual_environment(
          {"HAPAIR_POOL=" + config.name.text(), "HAPAIR_NODE=" + node_->text(), "HAPAIR_PARTNER=" + partner_->text()}),
      .input = "",
      .timeout = veto.timeout,
      .what = config.name.text() + " veto " + veto.name,
      .scripts = scripts_in(veto.program),
      .patient = true};
  round.running = runner_->run(std::move(spec), [this, pool](const ProcessResult& result) { answered(pool, result); });
}

void Vetoes::answered(PoolIndex pool, const ProcessResult& result) {
  Round& round = rounds_.at(pool);
  const auto ended = std::move(round.running);  // keeps the process object alive until this callback returns
  const auto& vetoes = (*pools_)[pool].vetoes;
  if (result.left_behind != 0) left_behind_[vetoes[round.next].program.front()] = result.left_behind;
  if (const std::string why = objection(vetoes[round.next], result); !why.empty()) {
    round.output_text.push_back(vetoes[round.next].name + " says: " + why);
  }
  ++round.next;
  run_next(pool);
  if (!round.running) finish(pool);
}

}  // namespace hapair::agent
