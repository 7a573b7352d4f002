using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Documents;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Queen;

namespace Hive.Api.Health;

/// <summary>
/// Health checks in Hive's own and in Kubernetes' format, the version, and the list of paths.
/// </summary>
public sealed class HealthEndpoint(IQueen queen, string version, Func<IEnumerable<string>> paths) : IEndpoint
{
    /// <summary>
    /// True if the path is a health check. Health checks need no slot, because an overloaded queen
    /// is still alive.
    /// </summary>
    public static bool Handles(string path) => path is "/healthz" or "/livez" or "/readyz";

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        string root = request.Path.Split('/', 3, StringSplitOptions.RemoveEmptyEntries) is [var first, ..] ? first : "";
        switch (root)
        {
            case "healthz":
                await HealthAsync(request);
                return true;
            case "livez":
                await ResponseWriting.WriteTextAsync(request.Http, 200, "ok", request.Limits);
                return true;
            case "readyz" when request.Query.Has("linearizable") && request.User.IsAuthenticated:
                await ConfirmAsync(request);
                return true;
            case "readyz":
                await ReadyAsync(request);
                return true;
            case "version":
                await request.AnswerJsonAsync(200, Version());
                return true;
            case "":
                await request.AnswerJsonAsync(200, Paths());
                return true;
            default:
                return false;
        }
    }

    /// <summary>The answer for an unknown path: a list of the available ones.</summary>
    public byte[] Paths() => EndpointJson.Write(new JsonObject { ["paths"] = new JsonArray([.. paths().Select(path => (JsonNode)path)]) });

    private bool IsReady => !queen.Status.Leader.IsNone && queen.Status.Errors.IsDefaultOrEmpty;

    private ValueTask HealthAsync(ApiRequest request)
    {
        // Kubernetes clients expect the word "ok"; other clients get JSON.
        bool kubernetes = request.Http.Request.Headers.UserAgent.ToString().Contains("kubernetes/", StringComparison.Ordinal);
        if (kubernetes)
        {
            return ResponseWriting.WriteTextAsync(request.Http, IsReady ? 200 : 503, IsReady ? "ok" : "not ready", request.Limits);
        }
        return request.AnswerLineAsync(IsReady ? 200 : 503, new JsonObject
        {
            ["status"] = IsReady ? "READY" : "NOT_READY",
            ["version"] = version,
            ["mode"] = "QUEEN",
        });
    }

    /// <summary>Passes if a majority confirms this queen's state now. Commands choose their queen by it.</summary>
    private async ValueTask ConfirmAsync(ApiRequest request)
    {
        bool advances = !queen.Status.Leader.IsNone && !queen.Alarm.Stall.IsFault;
        bool isCurrent = advances && (await queen.ReadAsync(request.Cancellation)).Code == QueenCode.Ok;
        string text = isCurrent ? "ok" : "[-]linearizable_read failed\nreadyz check failed\n";
        await ResponseWriting.WriteTextAsync(request.Http, isCurrent ? 200 : 503, text, request.Limits);
    }

    private ValueTask ReadyAsync(ApiRequest request)
    {
        QueenStatus status = queen.Status;
        if (IsReady && !request.Query.Has("verbose")) return ResponseWriting.WriteTextAsync(request.Http, 200, "ok", request.Limits);
        var text = new StringBuilder();
        text.Append(status.Leader.IsNone ? "[-]leader failed: no leader is known\n" : "[+]leader ok\n");
        foreach (string error in status.Errors.IsDefault ? [] : status.Errors) text.Append("[-]store failed: ").Append(error).Append('\n');
        text.Append(IsReady ? "readyz check passed\n" : "readyz check failed\n");
        return ResponseWriting.WriteTextAsync(request.Http, IsReady ? 200 : 503, text.ToString(), request.Limits);
    }

    private static byte[] Version()
    {
        var output = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(output, new JsonWriterOptions
        {
            Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        }))
        {
            writer.WriteStartObject();
            writer.WriteString("major", "1");
            writer.WriteString("minor", $"{HiveVersion.KubernetesMinor}");
            writer.WriteString("emulationMajor", "1");
            writer.WriteString("emulationMinor", $"{HiveVersion.KubernetesMinor}");
            writer.WriteString("minCompatibilityMajor", "1");
            writer.WriteString("minCompatibilityMinor", $"{HiveVersion.KubernetesMinor - 1}");
            writer.WriteString("gitVersion", HiveVersion.Distribution);
            writer.WriteString("gitCommit", HiveVersion.Commit);
            writer.WriteString("gitTreeState", "clean");
            writer.WriteString("buildDate", "1970-01-01T00:00:00Z");
            writer.WriteString("goVersion", $".NET {Environment.Version}");
            writer.WriteString("compiler", "roslyn");
            writer.WriteString("platform", $"linux/{(RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "arm64" : "amd64")}");
            writer.WriteEndObject();
        }
        return output.WrittenSpan.ToArray();
    }
}
