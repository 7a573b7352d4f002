// Logs in to the dashboard at the provider, as a person who may work only in the namespace "shop".
// Arguments: the address of the dashboard, and a file for a picture.
const { launch } = require('./browser');

const [dashboard, picture] = process.argv.slice(2);

async function main() {
  const browser = await launch();
  try {
    const page = await (await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1180, height: 400 } })).newPage();
    page.setDefaultTimeout(60000);
    page.on('pageerror', error => { console.log(error.message); process.exitCode = 1; });
    page.on('requestfailed', request => console.log(request.failure().errorText));
    page.on('dialog', dialog => dialog.accept('shop'));

    await page.goto(`${dashboard}?state=foreign&code=foreign`);
    await page.waitForSelector('text=did not begin in this tab');
    await page.goto('about:blank');
    await page.goto(`${dashboard}#/list//configmaps`);
    await page.click('button:has-text("Log in at")');
    await page.waitForSelector('#user :text("alice@example.com")');
    await page.waitForSelector('[role=alert]:has-text("forbidden")');
    if (page.url() !== `${dashboard}#/list//configmaps`) throw new Error(`the login ends at ${page.url()}`);
    await page.selectOption('#namespace', 'another namespace…');
    await page.waitForSelector('tbody a:text("prices")');
    await page.screenshot({ path: picture });
    await page.click('button:text("Log out")');
    await page.waitForSelector('button:has-text("Log in at")');
  } finally {
    await browser.close();
  }
}

main();
