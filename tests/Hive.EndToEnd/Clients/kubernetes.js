// The Kubernetes client "@kubernetes/client-node" of npm, unchanged: patches, an informer, logs, commands in a pod. Ends with "ok" or with the assertion that failed.
//
// Usage: node kubernetes.js KUBECONFIG. It prints "kill the leader" and waits for a line, then goes on with the same informer.
'use strict';
const assert = require('node:assert');
const readline = require('node:readline');
const { PassThrough } = require('node:stream');

let k8s, config, core, apps, objects;

// The client is an ES module, which Node.js 18 cannot require.
async function connect() {
  k8s = await import(require.resolve('@kubernetes/client-node'));
  config = new k8s.KubeConfig();
  config.loadFromFile(process.argv[2]);
  core = config.makeApiClient(k8s.CoreV1Api);
  apps = config.makeApiClient(k8s.AppsV1Api);
  objects = k8s.KubernetesObjectApi.makeApiClient(config);
}

const namespace = 'javascript';
const input = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();

// Waits until a condition holds, at most a minute.
async function until(what, condition) {
  const end = Date.now() + 60_000;
  while (!(await condition())) {
    assert.ok(Date.now() < end, `not within a minute: ${what}`);
    await new Promise(resolve => setTimeout(resolve, 50));
  }
}

const patchAs = type => k8s.setHeaderOptions('Content-Type', type);

async function patches() {
  const name = 'settings';
  await core.createNamespacedConfigMap({ namespace, body: { metadata: { name }, data: { a: '1', b: '2' } } });
  await core.patchNamespacedConfigMap({ name, namespace, body: [{ op: 'replace', path: '/data/a', value: '3' }] }, patchAs(k8s.PatchStrategy.JsonPatch));
  await core.patchNamespacedConfigMap({ name, namespace, body: { data: { b: null } } }, patchAs(k8s.PatchStrategy.MergePatch));
  const applied = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data: { c: '4' } };
  await core.patchNamespacedConfigMap({ name, namespace, body: applied, fieldManager: 'javascript', force: true }, patchAs(k8s.PatchStrategy.ServerSideApply));
  assert.deepStrictEqual((await core.readNamespacedConfigMap({ name, namespace })).data, { a: '3', c: '4' });

  const labels = { app: 'web' };
  const container = { name: 'web', image: 'hive.io/host:1', command: ['sleep', '1000'] };
  await apps.createNamespacedDeployment({ namespace, body: { metadata: { name: 'web' }, spec: { replicas: 0, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [container] } } } } });
  // A strategic merge finds the container by its name.
  await apps.patchNamespacedDeployment(
    { name: 'web', namespace, body: { spec: { template: { spec: { containers: [{ name: 'web', env: [{ name: 'A', value: 'b' }] }] } } } } }, patchAs(k8s.PatchStrategy.StrategicMergePatch));
  const changed = (await apps.readNamespacedDeployment({ name: 'web', namespace })).spec.template.spec.containers;
  assert.deepStrictEqual([changed.length, changed[0].image, changed[0].env[0].value], [1, 'hive.io/host:1', 'b']);

  await assert.rejects(core.readNamespacedConfigMap({ name: 'none', namespace }), error => error.code === 404 && JSON.parse(error.body).reason === 'NotFound');
  await assert.rejects(objects.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'Bad!', namespace } }), error => error.code === 422);
}

async function commands() {
  const container = { name: 'main', image: 'hive.io/host:1', command: ['sh', '-c', 'echo started; sleep 1000'] };
  await core.createNamespacedPod({ namespace, body: { metadata: { name: 'shell' }, spec: { terminationGracePeriodSeconds: 0, containers: [container] } } });
  await until('the pod is ready', async () => (await core.readNamespacedPod({ name: 'shell', namespace })).status.conditions?.some(c => c.type === 'Ready' && c.status === 'True'));
  await until('the log is there', async () => (await core.readNamespacedPodLog({ name: 'shell', namespace })) === 'started\n');

  const [output, typed] = [new PassThrough(), new PassThrough()];
  let text = '';
  output.on('data', data => (text += data));
  const status = await new Promise((resolve, reject) => {
    new k8s.Exec(config).exec(namespace, 'shell', 'main', ['sh', '-c', 'read line; echo "got $line"; exit 3'], output, process.stderr, typed, false, resolve).then(() => typed.write('this\n'), reject);
  });
  assert.deepStrictEqual([text, status.status, status.details.causes[0].message], ['got this\n', 'Failure', '3']);
}

async function informer() {
  const seen = new Map();
  const watched = k8s.makeInformer(config, `/api/v1/namespaces/${namespace}/configmaps`, () => core.listNamespacedConfigMap({ namespace }));
  watched.on('add', item => seen.set(item.metadata.name, 'added'));
  watched.on('update', item => seen.set(item.metadata.name, item.data.state));
  watched.on('delete', item => seen.delete(item.metadata.name));
  // The client leaves it to the program to start again after an error.
  watched.on('error', () => setTimeout(() => watched.start(), 100));
  await watched.start();
  const write = async (verb, request) => {
    let done = false;
    // While there is no leader, writes are refused or unknown; a conflict says that an unknown one was done.
    await until('a write succeeds', async () => {
      try {
        await core[`${verb}NamespacedConfigMap`]({ namespace, ...request });
        done = true;
      } catch (error) {
        if (error.code === 409 || error.code === 404) done = true;
        else if (error.code && error.code < 500) throw error;
      }
      return done;
    });
  };
  await write('create', { body: { metadata: { name: 'before' } } });
  await until('the first object is seen', () => seen.get('before') === 'added');

  console.log('kill the leader');
  await input.next();
  await write('create', { body: { metadata: { name: 'after' } } });
  await write('replace', { name: 'before', body: { metadata: { name: 'before' }, data: { state: 'changed' } } });
  await until('changes after the death of the leader are seen', () => seen.get('after') === 'added' && seen.get('before') === 'changed');
  await write('delete', { name: 'before' });
  await until('the deletion is seen', () => !seen.has('before'));
  await watched.stop();
}

(async () => {
  await connect();
  await core.createNamespace({ body: { metadata: { name: namespace } } });
  for (const part of [patches, commands, informer]) {
    await part();
    console.log(part.name);
  }
  console.log('ok');
  process.exit(0);
})().catch(error => {
  console.error(error);
  process.exit(1);
});
