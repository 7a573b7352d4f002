using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop.Steps;

/// <summary>Faults of the ports and of the certificate, which the owner must learn of.</summary>
internal static class FrontDoorFaults
{
    private const string SecretName = $"{Visitor.Host}-tls";

    /// <summary>Another program takes port 443 while the drone restarts.</summary>
    public static async Task TakePortAsync(Owner owner, Machine machine)
    {
        const string Start = "busybox httpd -f -p 443 -h /dev/shm >/dev/null 2>&1 </dev/null & echo $! >/run/other-server";
        await machine.SufferAsync(Trouble.DroneStopped, async () => (await machine.RunAsync(Start)).Must());
        await Wait.UntilAsync(async () =>
        {
            string why = $"{await owner.Rack.View.GetAsync($"/hive/v1/why?namespace={Owner.Namespace}")}";
            return why.Contains($"on {machine.Node}, port 443", StringComparison.Ordinal) ? null : $"`why` lacks the port: {why}";
        }, default);
        ToolResult plain = await machine.RunAsync(
            $"{{ printf 'GET / HTTP/1.0\\r\\nHost: {Visitor.Host}\\r\\n\\r\\n'; sleep 3; }} | busybox nc 127.0.0.1 80");
        Assert.StartsWith("HTTP/1.1 308", plain.Output, StringComparison.Ordinal);
        (await machine.RunAsync("kill $(cat /run/other-server)")).Must();
    }

    /// <summary>Hive takes the valid certificate over, and cannot reach its authority. A default receiver must hear of it.</summary>
    public static async Task FailRenewalAsync(Owner owner)
    {
        ConcurrentQueue<string> messages = [];
        await using MockServer receiver = Listen(owner.Rack.Site, messages);
        (await owner.TypeAsync("alert", "add", "webhook", $"http://{receiver.Address}/", "--name", "renewal")).Must();
        await MarkAsync(owner, await DigestOfSecretAsync(owner));
        (await owner.TypeAsync("config", "set", "acmeDirectory", $"https://{Site.Address(Site.Client)}:1/directory")).Must();
        (await owner.TypeAsync("config", "set", "acmeAcceptTerms", "true")).Must();

        static bool IsOfRenewal(string message) => message.Contains("its certificate is not renewed", StringComparison.Ordinal);
        await Poll.UntilAsync(() => messages.Any(IsOfRenewal), "the alert has arrived", TimeSpan.FromMinutes(6));
        Assert.Matches("the authority cannot be reached: .*To try now", messages.First(IsOfRenewal));

        (await owner.TypeAsync("config", "unset", "acmeAcceptTerms")).Must();
        (await owner.TypeAsync("alert", "remove", "renewal")).Must();
        await MarkAsync(owner, "none");
    }

    private static MockServer Listen(Site site, ConcurrentQueue<string> messages)
    {
        var address = new IPEndPoint(IPAddress.Parse(Site.Address(Site.Client)), 0);
        MockServer? server = null;
        string problem = Inside.Run(site.Place(Site.Client), () =>
        {
            server = MockServer.Tcp(address,
                async (socket, end) => messages.Enqueue(await MockHttp.AnswerAsync(socket, "200 OK", "", end)));
            return "";
        });
        return server ?? throw new InvalidOperationException(problem);
    }

    private static async Task<string> DigestOfSecretAsync(Owner owner)
    {
        ToolResult json = await owner.Rack.KubectlAsync(null, "get", "secret", SecretName, "-n", Owner.Namespace, "-o", "json");
        JsonNode data = JsonNode.Parse(json.Must().Output)!["data"]!;
        string TextOf(string key) => Encoding.UTF8.GetString(Convert.FromBase64String($"{data[key]}"));
        return AcmeSecrets.Digest(Owner.Namespace, SecretName, TextOf("tls.crt"), TextOf("tls.key"));
    }

    private static async Task MarkAsync(Owner owner, string digest) => (await owner.Rack.KubectlAsync(
        null, "annotate", "--overwrite", "secret", SecretName, "-n", Owner.Namespace, $"{AcmeMark.DigestAnnotation}={digest}")).Must();
}
