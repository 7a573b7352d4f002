using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>Why a patch was not applied.</summary>
public enum PatchFailure
{
    None,

    /// <summary>The patch itself is malformed: 400.</summary>
    Malformed,

    /// <summary>The patch does not fit the object (a test failed, a path is missing): 422.</summary>
    DoesNotApply,
}

/// <summary>The result of a patch: the new document, or the reason why there is none.</summary>
public sealed class PatchOutcome
{
    private PatchOutcome(JsonObject? value, PatchFailure failure, string error)
    {
        Value = value;
        Failure = failure;
        Error = error;
    }

    /// <summary>
    /// The new document; null exactly if the patch failed. The original document is never changed.
    /// </summary>
    public JsonObject? Value { get; }

    public PatchFailure Failure { get; }

    public string Error { get; }

    [MemberNotNullWhen(true, nameof(Value))]
    public bool Ok => Value is not null;

    internal static PatchOutcome Of(JsonNode? value) => value is JsonObject patched
        ? new PatchOutcome(patched, PatchFailure.None, "")
        : DoesNotApply("the result of the patch is no JSON object");

    internal static PatchOutcome Malformed(string error) => new(null, PatchFailure.Malformed, error);

    internal static PatchOutcome DoesNotApply(string error) => new(null, PatchFailure.DoesNotApply, error);

    /// <summary>
    /// Parses the patch and applies it to a copy of the document. A <see cref="PatchException"/>
    /// from <paramref name="apply"/> becomes a failed outcome.
    /// </summary>
    internal static PatchOutcome Run(JsonObject document, ReadOnlyMemory<byte> patch, Func<JsonNode, JsonNode?, JsonNode?> apply)
    {
        // Without this check, invalid text would be found only when the result is written.
        if (JsonTexts.Problem(patch.Span) is { } problem) return Malformed($"error decoding patch: {problem}");
        try
        {
            var parsed = JsonNode.Parse(patch.Span, null, new JsonDocumentOptions
            {
                MaxDepth = ObjectLimits.MetadataDepth,
                AllowDuplicateProperties = false,
            });
            return Of(apply(document.DeepClone(), parsed));
        }
        catch (PatchException exception)
        {
            return new PatchOutcome(null, exception.Failure, exception.Message);
        }
        catch (JsonException exception)
        {
            return Malformed("error decoding patch: " + JsonSyntax.Describe(exception, patch.Span));
        }
        catch (InvalidOperationException)
        {
            return Malformed("error decoding patch: invalid character in string literal: not UTF-8");
        }
    }
}

/// <summary>
/// Stops the application of a patch at any depth. Only <see cref="PatchOutcome.Run"/> catches it.
/// </summary>
internal sealed class PatchException(PatchFailure failure, string message) : Exception(message)
{
    internal PatchFailure Failure { get; } = failure;
}
