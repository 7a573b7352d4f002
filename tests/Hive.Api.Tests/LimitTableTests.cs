using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Hive.Api.Limits;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>LIMITS.md contains every limit with its current value.</summary>
public sealed class LimitTableTests
{
    [Fact]
    public void Limits_document_shows_every_limit_with_its_value()
    {
        string[] shown = [.. File.ReadLines(Document()).Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => string.Join('|', line.Split('|')[1..3].Select(cell => cell.Trim())))];
        var limits = new ApiLimits();
        IEnumerable<(string Name, object Value)> all = typeof(ApiLimits).GetProperties().Where(limit => limit.CanWrite)
            .Select(limit => (limit.Name, limit.GetValue(limits)!))
            .Concat(typeof(ObjectLimits).GetFields(BindingFlags.Public | BindingFlags.Static)
                .Select(limit => (limit.Name, limit.GetValue(null)!)));
        Assert.Empty(all.Select(limit => $"`{limit.Name}`|{Text(limit.Name, limit.Value)}").Except(shown));
    }

    private static string Text(string name, object value) => value switch
    {
        LevelShare share => string.Create(CultureInfo.InvariantCulture, $"{share.Requests:N0} requests, {share.Streams:N0} streams"),
        TimeSpan { TotalSeconds: < 1 } time => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds} ms"),
        TimeSpan { TotalSeconds: < 60 } time => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds} s"),
        TimeSpan time => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes} min"),
        _ when name.EndsWith("Bytes", StringComparison.Ordinal) => Bytes(Convert.ToInt64(value, CultureInfo.InvariantCulture)),
        _ => string.Create(CultureInfo.InvariantCulture, $"{value:N0}"),
    };

    private static string Bytes(long bytes) => bytes % (1 << 20) == 0 ? $"{bytes >> 20} MiB" : $"{bytes >> 10} KiB";

    private static string Document([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "../../src/Hive.Api/LIMITS.md");
}
