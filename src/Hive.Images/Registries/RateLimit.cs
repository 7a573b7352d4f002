using System.Globalization;
using Hive.Platform.Outside;

namespace Hive.Images.Registries;

/// <summary>Explains a registry's answer 429.</summary>
internal static class RateLimit
{
    public static string Describe(HttpResponseMessage answer) =>
        $"the registry's rate limit is reached, and {EndOf(answer)}. Use imagePullSecrets or the setting registryMirrors";

    private static string EndOf(HttpResponseMessage answer)
    {
        DateTimeOffset now = answer.Headers.Date ?? DateTimeOffset.UtcNow;
        if (OutsideHandler.WaitOf(answer) is { } wait && wait < DateTimeOffset.MaxValue - now) return $"ends at {now + wait:u}";
        // Docker Hub tells only its window in seconds, as in "100;w=21600".
        string limit = answer.Headers.TryGetValues("RateLimit-Limit", out IEnumerable<string>? values) ? values.First() : "";
        return limit.Split(";w=") is [_, var window] && uint.TryParse(window, CultureInfo.InvariantCulture, out uint seconds)
            ? $"ends within {Math.Ceiling(seconds / 60.0)} minutes"
            : "the registry does not tell its end";
    }
}
