using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;

namespace Hive.Transfer.Reading;

/// <summary>The server or a program has refused a step, so the command ends with the exit code 1.</summary>
/// <param name="isPassing">True if the same step may work a moment later.</param>
internal sealed class RefusalException(string message, bool isPassing = false) : Exception(message)
{
    public bool IsPassing { get; } = isPassing;

    public static JsonObject Demand(ApiAnswer answer) => answer is { Ok: true, Body: { } body }
        ? body
        : throw new RefusalException(answer.Message, MayPass(answer));

    public static bool MayPass(ApiAnswer answer) => answer.Code is 0 or 429 or >= 500;
}
