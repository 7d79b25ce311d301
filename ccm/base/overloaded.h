#pragma once

namespace hapair {

// A visitor made of lambdas. std::visit does not compile if an alternative has no lambda.
template <class... Cases>
struct Overloaded : Cases... {
  using Cases::operator()...;
};
template <class... Cases>
Overloaded(Cases...) -> Overloaded<Cases...>;

}  // namespace hapair
