// socket-io.js POD POD PROXY: runs two Socket.IO servers, and lets ten clients talk to them through the proxy.
const { Server } = require('socket.io');
const { io } = require('socket.io-client');

const ports = process.argv.slice(2).map(Number);
for (const port of ports.slice(0, 2)) {
  const server = require('node:http').createServer().listen(port, '127.0.0.1');
  new Server(server, { upgradeTimeout: 120000 }).on('connection', socket => socket.on('which', answer => answer(port)));
}

// Half of the clients only poll, and the others also upgrade to a WebSocket.
function talk(number) {
  const upgrade = number < 5;
  const options = { withCredentials: true, forceNew: true, reconnection: false, upgrade, timeout: 120000 };
  const socket = io(`http://127.0.0.1:${ports[2]}`, options);
  return new Promise(resolve => {
    const ask = () => socket.emit('which', resolve);
    const fail = (reason, details) => {
      console.log('client', number, String(reason), reason.description ?? details?.description);
      resolve(0);
    };
    if (upgrade) socket.io.engine.on('upgrade', ask).on('upgradeError', fail);
    else socket.on('connect', ask);
    socket.on('connect_error', fail).on('disconnect', fail);
  });
}

Promise.all([...Array(10).keys()].map(talk)).then(answers => {
  const pods = answers.filter(Boolean);
  console.log(`${pods.length} clients talk to ${new Set(pods).size} pods`);
  process.exit(0);
});
