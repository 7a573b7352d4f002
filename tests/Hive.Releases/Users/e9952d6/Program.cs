using System.Text;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;

ClientProfile profile = ClientProfile.Load(args[0]);

using EtcdClient store = EtcdClient.Connect(profile);
await store.PutAsync("first"u8.ToArray(), "hello"u8.ToArray(), default);
EtcdAnswer read = await store.GetAsync("first"u8.ToArray(), prefix: false, revision: 0, limit: 0, default);
Console.WriteLine(Encoding.UTF8.GetString(read.Pairs[0].Value));

SocketsHttpHandler handler = ClientHandlers.Create(profile.LoadCredentials());
handler.ConnectTimeout = TimeSpan.FromMinutes(1);
using var cluster = new KubernetesClient(new QueenPool([new Uri(args[1])], handler, patience: QueenPool.Patience));
News news = await Reflection.FollowAsync(cluster, "/api/v1/nodes", TimeProvider.System, default).FirstAsync(one => one is News.Complete);
Console.WriteLine(((News.Complete)news).Items[0]["metadata"]!["name"]);
