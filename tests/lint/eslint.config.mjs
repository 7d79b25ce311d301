import { createRequire } from "node:module";

// tests/npm-install keeps the packages in the build folder.
const require = createRequire(new URL("../../build/lint/", import.meta.url));
const globals = require("globals");

export default [
  require("@eslint/js").configs.recommended,
  { languageOptions: { globals: globals.browser }, rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" } },
  // The page's scripts are joined into one, and share their top-level names.
  { files: ["agent/tools/dashboard/page/js/**"], languageOptions: { sourceType: "script" } },
  { files: ["tests/**"], languageOptions: { globals: globals.node } },
];
