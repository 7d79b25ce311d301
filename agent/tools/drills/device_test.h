// The observer's part of a drill that tests a device: it watches the partner go down, and records the result.
#pragma once

#include <functional>
#include <string>

#include "agent/tools/drills/setting.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

class DeviceTest {
 public:
  virtual ~DeviceTest() = default;
  DeviceTest(const DeviceTest&) = delete;
  DeviceTest& operator=(const DeviceTest&) = delete;

  // `from` is when the device was left to act, in this node's clock. `pump` takes a moment, and returns when the
  // partner's guardian has last shown life.
  virtual void watch(Instant from, Instant until, const std::function<Instant()>& pump) = 0;
  // Call until it returns true. Records the result as soon as the partner's hapaird is back.
  virtual bool record(const PairView& view) = 0;
  // The result, or why there is none.
  [[nodiscard]] virtual std::string sentence() const = 0;
  virtual void add_result(cli::Json& drill) const = 0;

 protected:
  DeviceTest() = default;
};

}  // namespace hapair::drills
