// ESLint's recommended rules. The dashboard runs in a browser, everything else in Node.js. Browser tests contain code for both.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
    js.configs.recommended,
    { files: ["src/**/*.js"], languageOptions: { globals: globals.browser } },
    { files: ["tests/**/*.js"], languageOptions: { globals: globals.browser } },
    { ignores: ["src/**"], languageOptions: { globals: globals.node } },
];
