// Opens each page of the dashboard as a person would, checks what must be there, and takes a picture of it.
// Arguments: the link that `hive ui` prints, a folder for the pictures, and a token that may only view the namespace "default".
const { launch } = require('./browser');

const [link, folder, viewer] = process.argv.slice(2);
const problems = [];

async function main() {
  const browser = await launch();
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1180, height: 720 } });
  const page = await context.newPage();
  page.setDefaultTimeout(20000);
  page.on('pageerror', error => problems.push(error.message));
  page.on('console', message => message.type() === 'error' && problems.push(message.text()));

  const picture = name => page.screenshot({ path: `${folder}/dashboard-${name}.png` });
  const open = hash => page.goto(new URL(hash, base).href);

  await page.goto(link);
  await page.waitForSelector('.pods a.good');
  const base = page.url();
  if (base.includes('token')) problems.push('the token stays in the address bar');
  await picture('overview');

  await open('#/list//pods');
  await page.waitForSelector('tbody a:text("shop-")');
  await picture('pods');
  await page.fill('input[type=search]', 'nothing has this name');
  await page.waitForSelector('td:text("No row matches the filter.")');
  await page.fill('input[type=search]', '');
  await page.click('tbody a:text("shop-")');
  await page.waitForSelector('dd:text("Running")');
  await page.click('role=tab[name=Logs]');
  await page.waitForSelector('pre:not(:empty)');
  await page.click('role=tab[name=Manifest]');
  await page.waitForFunction(() => document.querySelector('textarea')?.value.includes('kind: Pod'));
  await page.click('role=tab[name=Why]');
  await page.waitForSelector('dd:text("takes the pod")');
  await picture('why');

  // A pod whose container has the machine's own shell.
  await open('#/list//pods');
  await page.click('tbody a:text("shell")');
  await page.click('role=tab[name=Terminal]');
  await page.click('button:text("Start")');
  const row = text => page.waitForFunction(text => [...document.querySelectorAll('.xterm-rows > div')].some(row => row.textContent.trim() === text), text);
  await row('#');
  await page.keyboard.type('echo "6*7=$((6*7))"; tput cols\n');
  await row('6*7=42');
  await picture('terminal');
  await page.keyboard.type('exit\n');
  await page.waitForSelector('#notice:text("The command has ended.")');

  // The link has served.
  const other = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
  await other.goto(link);
  await other.waitForSelector('input[type=password]');

  // Who may only look gets no buttons that change something.
  await other.fill('input[type=password]', viewer);
  await other.click('button:text("Open")');
  await other.waitForSelector('.pods a.good');
  await other.goto(new URL('#/view/apps/deployments/default/shop', base).href);
  await other.waitForSelector('dt:text("Replicas")');
  await other.waitForSelector('button:text("Restarts")');
  const changes = 'button:text-is("Delete"), button:text-is("Scale"), button:text-is("Restart")';
  if (await other.$(changes)) problems.push('a viewer is offered changes');

  await open('#/list/apps/deployments');
  await page.click('tbody a:text("shop")');
  await page.click('button:text-is("Scale")');
  await page.fill('dialog input', '1');
  await page.keyboard.press('Enter');
  await page.waitForSelector('#notice:text("scaled to 1")');
  // The page follows the object.
  await page.waitForSelector('dd:text("1 of 1 ready")');
  await picture('deployment');

  await open('#/all');
  await page.waitForSelector('a:text("configmaps")');
  await open('#/store');
  await page.waitForSelector('.card span:text("leader")');
  await page.waitForSelector('summary:text("/registry/")');
  await picture('store');

  await open('#/apply');
  await page.fill('textarea', 'apiVersion: v1\nkind: Pod\nmetadata: {name: huge}\nspec: {containers: [{name: a, image: "hive.io/sample-web:1", resources: {requests: {cpu: "1000"}}}]}');
  await page.click('button:text("Plan")');
  await page.waitForSelector('dd:text("Insufficient cpu")');
  await picture('plan');
  await browser.close();
  if (problems.length) throw new Error(problems.join('\n'));
  console.log('ok');
}

main().catch(problem => { console.error(problem.message, problems.join('\n')); process.exit(1); });
