// Checks that the dashboard names the cause of each trouble, for an administrator and for a user with `edit`.
// Arguments: the link that `hive ui` prints, and the user's token. Input: JSON with the patterns of the causes in each namespace.
const { launch } = require('./browser');
const { readFileSync } = require('node:fs');

const [link, token] = process.argv.slice(2);
const causes = JSON.parse(readFileSync(0, 'utf8'));

async function expectCauses(page, patterns, where) {
  const deadline = Date.now() + 40000;
  for (;;) {
    const shown = await page.locator('.diagnosis').allTextContents();
    const missing = patterns.filter(pattern => !shown.some(text => new RegExp(pattern).test(text)));
    if (missing.length === 0) return;
    if (Date.now() > deadline) throw new Error(`${where} does not name:\n${missing.join('\n')}`);
    await page.waitForTimeout(250);
  }
}

async function visitTab(page, who) {
  await page.goto(new URL('#/view/apps/deployments/shop/front', page.url()).href);
  await page.click('role=tab[name=Why]');
  await expectCauses(page, ['rollout stuck[^]*readiness probe GET /healthz answers 404'], `the tab of ${who}`);
  await page.close();
}

async function main() {
  const browser = await launch();
  try {
    const open = async address => {
      const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
      page.setDefaultTimeout(40000);
      page.on('requestfailed', request => console.error(request.failure()?.errorText));
      await page.goto(address);
      return page;
    };
    const admin = await open(link);
    await expectCauses(admin, Object.values(causes).flat(), 'the overview of the administrator');
    await visitTab(admin, 'the administrator');
    const page = await open(new URL('/ui/', link).href);
    await page.fill('input[type=password]', token);
    await page.click('button:text("Open")');
    await expectCauses(page, causes.shop, 'the first page of the user');
    // The user may not list namespaces, and names each.
    for (const [namespace, patterns] of Object.entries(causes)) {
      page.once('dialog', dialog => dialog.accept(namespace));
      await page.selectOption('#namespace', { label: 'another namespace…' });
      await expectCauses(page, patterns, `the user's overview of ${namespace}`);
    }
    await visitTab(page, 'the user');
  } finally {
    await browser.close();
  }
}

main().catch(error => {
  console.error(error);
  process.exitCode = 1;
});
