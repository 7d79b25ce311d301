// A subsystem of nvmet, and a port through which hosts reach it.
#pragma once

#include <string>
#include <utility>
#include "agent/types/block/kernel_target.h"
#include "agent/types/block/target_settings.h"

namespace hapair::block {

class NvmeSubsystem final : public KernelTarget {
 public:
  explicit NvmeSubsystem(Target target);

  [[nodiscard]] State state() const override;
  [[nodiscard]] Outcome apply() const override;
  [[nodiscard]] Outcome remove() const override;

 private:
  void revoke_hosts(Configfs& fs) const;
  void apply_namespaces(Configfs& fs) const;
  void apply_hosts(Configfs& fs) const;

  Target target_;
  std::string folder_;
};

class NvmeListener final : public KernelTarget {
 public:
  explicit NvmeListener(NvmePort port) : port_(std::move(port)) {}

  [[nodiscard]] State state() const override;
  [[nodiscard]] Outcome apply() const override;
  [[nodiscard]] Outcome remove() const override;

 private:
  // The folder of the port with this address; empty if there is none.
  [[nodiscard]] std::string find() const;

  NvmePort port_;
};

}  // namespace hapair::block
