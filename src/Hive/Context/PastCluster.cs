using System.CommandLine;
using System.Globalization;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Terminal;

namespace Hive.Context;

/// <summary>Lets read-only commands show the cluster at an earlier time.</summary>
internal static class PastCluster
{
    /// <summary>The option for commands that only read.</summary>
    public static readonly Option<string?> At = new("--at") { Description = $"Show the state at this point in time: {MomentText.Forms}" };

    private static readonly HashSet<string> Warned = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns a context that reads the cluster at an earlier time. It shares the connections of
    /// the given one.
    /// </summary>
    /// <param name="when">Null: now. Returns the given context itself.</param>
    public static CommandContext Open(CommandContext context, string? when) =>
        when is null ? context : new CommandContext(context.Settings, context.ProfileFile, context.Client.Below(PathOf(when)));

    /// <summary>
    /// The path prefix for all requests. Converts an age to a time, so that all requests of a
    /// command see the same state.
    /// </summary>
    public static string PathOf(string when)
    {
        Moment moment = MomentText.Parse(when);
        return moment.Revision is { } revision
            ? string.Create(CultureInfo.InvariantCulture, $"/history/{revision}")
            : $"/history/{moment.Time!.Value.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'Z'", CultureInfo.InvariantCulture)}";
    }

    /// <summary>Prints what an answer about the past lacks. Each warning is printed once.</summary>
    public static void Warn(ApiAnswer answer)
    {
        foreach (string warning in answer.Warnings.Where(Warned.Add)) Console.Error.WriteLine($"Warning: {warning}");
    }

    /// <summary>
    /// Checks whether the cluster still keeps that time. The error names the oldest available one.
    /// </summary>
    public static Task<ApiAnswer> CheckAsync(CommandContext past, CancellationToken cancellation) =>
        past.Client.GetAsync("/version", cancellation);
}
