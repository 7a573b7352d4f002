using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>
/// Sends the rows of <c>requests.txt</c> to an API server. A row is
/// <c>VERB [CONTENT-TYPE] | PATH | BODY | FIELD | CODE VALUE</c>, with Kubernetes' status code and its value of
/// that field. A further column is Hive's answer where it differs on purpose. The verb HOOK creates a
/// ConfigMap whose data scripts the <see cref="ScriptedWebhook"/>.
/// </summary>
internal sealed class ClientRequests(HttpClient server)
{
    private const string Maps = "/api/v1/namespaces/clients/configmaps", Sets = "/apis/apps/v1/namespaces/clients/statefulsets";

    private static readonly Dictionary<string, string> Patches = new()
    {
        ["APPLY"] = "application/apply-patch+yaml",
        ["MERGE"] = "application/merge-patch+json",
        ["STRATEGIC"] = "application/strategic-merge-patch+json",
        ["JSON"] = "application/json-patch+json",
    };

    public async Task CheckAsync(bool isHive)
    {
        await using var webhook = new ScriptedWebhook();
        await PrepareAsync(await webhook.StartAsync(), webhook.Certificate);
        using var table = new StreamReader(typeof(ClientRequests).Assembly.GetManifestResourceStream("requests.txt")!);
        string[] lines = [.. (await table.ReadToEndAsync()).Split('\n').Where(line => line.Contains('|'))];
        var wrong = new List<string>();
        foreach (string line in lines)
        {
            string[] row = line.Split('|', StringSplitOptions.TrimEntries);
            await SendAsync("POST", Maps, """{"metadata":{"name":"c","generateName":"c-","labels":{"a":"b"}},"data":{"a":"1"}}""");
            (int code, JsonNode? body) = await TryAsync(row[0], row[1], row[2]);
            string answer = $"{code} {ValueAt(body, row[3])}".TrimEnd();
            if (answer != (isHive ? row[^1] : row[4])) wrong.Add($"{line}\n    got {answer} {body?["message"]}");
        }
        Assert.NotEmpty(lines);
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    public static string? ValueAt(JsonNode? node, string field)
    {
        foreach (string part in field.Split('/'))
        {
            node = node is JsonArray list ? list.ElementAtOrDefault(int.Parse(part, CultureInfo.InvariantCulture)) : node?[part];
        }
        return node is JsonValue ? node.ToString() : node?.ToJsonString();
    }

    /// <summary>The webhook is behind an external name, because the server has no pods.</summary>
    private async Task PrepareAsync(int port, X509Certificate2 certificate)
    {
        await SendAsync("POST", "/api/v1/namespaces", """{"metadata":{"name":"clients"}}""");
        await SendAsync("POST", Maps, """{"metadata":{"name":"going","finalizers":["a.b/c"]}}""");
        await SendAsync("DELETE", Maps + "/going", "");
        await SendAsync("POST", Sets, """
            {"metadata":{"name":"s"},"spec":{"selector":{"matchLabels":{"a":"b"}},
             "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
            """);
        await SendAsync("POST", "/api/v1/namespaces/clients/replicationcontrollers", """
            {"metadata":{"name":"r"},"spec":{"template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
            """);
        await SendAsync("POST", "/apis/batch/v1/namespaces/clients/jobs", """
            {"metadata":{"name":"j"},"spec":{"template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}}
            """);
        await SendAsync("POST", "/apis/batch/v1/namespaces/clients/cronjobs", """
            {"metadata":{"name":"j"},"spec":{"schedule":"@daily",
             "jobTemplate":{"spec":{"template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}}}}
            """);
        await SendAsync("POST", "/api/v1/namespaces/clients/services",
            """{"metadata":{"name":"hook"},"spec":{"type":"ExternalName","externalName":"localhost"}}""");
        string bundle = Convert.ToBase64String(Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()));
        await SendAsync("POST", "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", $$$"""
            {"metadata":{"name":"clients"},"webhooks":[{"name":"a.b.c","sideEffects":"None","admissionReviewVersions":["v1"],
             "timeoutSeconds":30,"objectSelector":{"matchLabels":{"hook":"yes"}},
             "rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE"],"resources":["configmaps"]}],
             "clientConfig":{"service":{"port":{{{port}}},"namespace":"clients","name":"hook"},"caBundle":"{{{bundle}}}"}}]}
            """);
        (int Code, JsonNode? Body) last = default;
        await Poll.UntilAsync(async () => (last = await TryAsync("HOOK", "", """{"more":",'allowed':false"}""")).Code == 400,
            () => $"the webhook refuses, but the answer is {last}");
    }

    private Task<(int Code, JsonNode? Body)> TryAsync(string verb, string path, string body)
    {
        if (verb == "HOOK") return TryAsync("POST", Maps, """{"metadata":{"name":"n","labels":{"hook":"yes"}},"data":""" + body + "}");
        path = path.Replace("$C", Maps, StringComparison.Ordinal).Replace("$S", Sets + "/s", StringComparison.Ordinal);
        if (verb is not ("GET" or "DELETE")) path += path.Contains('?') ? "&dryRun=All" : "?dryRun=All";
        return SendAsync(Patches.TryGetValue(verb, out string? type) ? $"PATCH {type}" : verb, path, body);
    }

    private async Task<(int Code, JsonNode? Body)> SendAsync(string verb, string path, string body)
    {
        string[] words = [.. verb.Split(' ', 2), "application/json"];
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), path);
        if (body.Length > 0) request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        if (words[1] != "none") request.Content?.Headers.TryAddWithoutValidation("Content-Type", words[1]);
        using HttpResponseMessage answer = await server.SendAsync(request);
        return ((int)answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync()));
    }
}
