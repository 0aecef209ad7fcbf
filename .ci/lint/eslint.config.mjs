// ESLint's recommended rules. Paths are relative to the working directory, the root of the repository.
//
// A page's scripts are joined in one scope. So a script may use what the others declare, must not declare it again,
// and may declare what only the others use.

import { readdirSync, readFileSync } from "node:fs";
import js from "@eslint/js";
import { analyze } from "eslint-scope";
import { latestEcmaVersion as ecmaVersion, parse } from "espree";
import globals from "globals";

function scriptsIn(folder) {
  const names = readdirSync(folder).filter((name) => name.endsWith(".js"));
  return names.map((name) => `${folder}/${name}`).map((path) => ({ path, declared: declaredIn(path) }));
}

/** The top-level names of a script, each "writable" or "readonly". */
function declaredIn(path) {
  let tree;
  try {
    tree = parse(readFileSync(path, "utf8"), { ecmaVersion, range: true });
  } catch (error) {
    throw new Error(`${path}:${error.lineNumber}: ${error.message}`, { cause: error });
  }
  const declared = {};
  for (const { name, defs } of analyze(tree, { ecmaVersion }).globalScope.variables) {
    declared[name] = ["let", "var"].includes(defs[0].parent?.kind) ? "writable" : "readonly";
  }
  return declared;
}

/** The configuration of a script that is joined with others of `scripts`. */
function joined(script, scripts) {
  const visible = { ...globals.browser };
  for (const name of Object.keys(script.declared)) delete visible[name]; // the scope is a function's, not the window's
  for (const other of scripts) {
    if (other !== script) Object.assign(visible, other.declared);
  }
  return {
    files: [script.path],
    languageOptions: {
      ecmaVersion,
      sourceType: "script",
      parserOptions: { ecmaFeatures: { impliedStrict: true } },
      globals: visible,
    },
    rules: { "no-unused-vars": ["error", { vars: "local" }] },
  };
}

const scripts = ["experiments/views/report/page", "experiments/tools/ui/static"].flatMap(scriptsIn);

export default [
  js.configs.recommended,
  ...scripts.map((script) => joined(script, scripts)),
  { files: ["docs/**/*.js"], languageOptions: { globals: globals.browser } },
  { ignores: ["docs/**", ...scripts.map((script) => script.path)], languageOptions: { globals: globals.node } },
];
