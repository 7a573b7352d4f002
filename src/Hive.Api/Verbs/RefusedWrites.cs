using Hive.Api.Protocol;
using Hive.Platform.Loops;

namespace Hive.Api.Verbs;

/// <summary>Tells the supervisor about the writes of a loop that admission refuses.</summary>
internal static class RefusedWrites
{
    /// <summary>A conflict, a missing object and a missing majority are no failures of the loop.</summary>
    public static void FailIfRefused(this LoopRun run, StatusError? error)
    {
        if (error is { Code: 400 or 403 or 422 or 500 }) run.Fail(error.Message);
    }
}
