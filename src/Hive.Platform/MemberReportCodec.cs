using System.Text.Json;
using System.Text.Json.Serialization;

namespace Hive.Platform;

/// <summary>Writes and reads the <see cref="MemberReport"/> that members send to each other.</summary>
public static class MemberReportCodec
{
    public const int LongestBytes = 1 << 20;

    private const int MostLoops = 100;

    public static string Write(MemberReport report) => JsonSerializer.Serialize(report, MemberReportJson.Default.MemberReport);

    /// <param name="metrics">The address of a member's <c>/metrics</c>.</param>
    public static HttpRequestMessage Request(Uri metrics) => new(HttpMethod.Get, metrics)
    {
        Headers = { { "Accept", MemberReport.MediaType } },
    };

    /// <summary>Reads the answer to <see cref="Request"/>. Returns null for a refusal or a malformed report.</summary>
    /// <exception cref="HttpRequestException">The answer broke off, or is too long.</exception>
    public static async Task<MemberReport?> ReadAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        if (!answer.IsSuccessStatusCode) return null;
        await answer.Content.LoadIntoBufferAsync(LongestBytes, cancellation);
        string body = await answer.Content.ReadAsStringAsync(cancellation);
        bool isReport = answer.Content.Headers.ContentType?.MediaType == MemberReport.MediaType;
        return isReport ? FromJson(body) : new LegacyMetrics(body).ToReport();
    }

    private static MemberReport? FromJson(string json)
    {
        try
        {
            MemberReport? report = JsonSerializer.Deserialize(json, MemberReportJson.Default.MemberReport);
            if (report?.Loops is not { } loops) return report;
            return report with { Loops = [.. loops.Where(loop => loop is { Name: not null }).Take(MostLoops)] };
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(MemberReport))]
internal sealed partial class MemberReportJson : JsonSerializerContext;
