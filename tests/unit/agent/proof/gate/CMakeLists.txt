hapair_test(test_agent_gate SOURCES gate_test.cc LINKS hapair_agent_gate)
