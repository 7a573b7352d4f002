using System.Text;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;

ClientProfile profile = ClientProfile.Load(args[0]);

using EtcdClient store = EtcdClient.Connect(profile);
EtcdAnswer put = await store.PutAsync("second"u8.ToArray(), "hello"u8.ToArray(), default);
EtcdChange change = await store.WatchAsync("second"u8.ToArray(), prefix: false, put.Revision, default).FirstAsync();
Console.WriteLine(Encoding.UTF8.GetString(change.Pair.Value));

HttpMessageHandler handler = ClientHandlers.Create(profile.LoadCredentials());
handler = new OwnHandler { InnerHandler = handler };
using var cluster = new KubernetesClient(new QueenPool([new Uri(args[1])], handler));
await foreach (WatchEvent seen in Reflector.FollowAsync(cluster, "/api/v1/nodes", TimeProvider.System, default))
{
    if (seen is not WatchEvent.Complete list) continue;
    Console.WriteLine(list.Items[0]["metadata"]!["name"]);
    break;
}

internal sealed class OwnHandler : DelegatingHandler;
