using System.Text;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;

ClientProfile profile = ClientProfile.Load(args[0]);

using EtcdClient store = EtcdClient.Connect(profile);
EtcdAnswer put = await store.PutAsync("third"u8.ToArray(), "hello"u8.ToArray(), default);
await store.DeleteAsync("third"u8.ToArray(), prefix: false, default);
EtcdAnswer past = await store.GetAsync("third"u8.ToArray(), prefix: false, put.Revision, limit: 0, default);
Console.WriteLine(past.Error ?? Encoding.UTF8.GetString(past.Pairs[0].Value));

QueenHandler handler = ClientHandlers.Create(profile.LoadCredentials());
using var cluster = new KubernetesClient(new QueenPool([new Uri(args[1])], handler));
ApiAnswer nodes = await cluster.GetAsync("/api/v1/nodes", default);
Console.WriteLine(nodes.Ok ? nodes.Body!["items"]![0]!["metadata"]!["name"] : nodes.Message);
