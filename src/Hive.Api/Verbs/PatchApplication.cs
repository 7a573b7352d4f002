using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>Parses a patch once, and applies it to the current state of an object.</summary>
public sealed class PatchApplication
{
    private const long CopiedBytesPerValue = 4;

    /// <summary>
    /// Returns the patch as a function of the current object. Schema, version and kind are those of
    /// the patched document (the object or its scale).
    /// </summary>
    public async ValueTask<Outcome<Func<HiveObject, Outcome<HiveObject>>>> ReadAsync(
        ResourceCall call, WriteOptions options, TypeSchema schema, string apiVersion, string kind)
    {
        string type = MediaTypes.Bare(call.Request.Http.Request.ContentType ?? "");
        if (type is not (MediaTypes.JsonPatch or MediaTypes.MergePatch or MediaTypes.StrategicPatch))
        {
            return StatusErrors.UnsupportedPatchType;
        }
        // Custom resources have no rules for merging lists, so they do not support this type of patch.
        if (type == MediaTypes.StrategicPatch && schema is CustomSchema) return StatusErrors.UnsupportedPatchType;
        Outcome<byte[]> read = await call.Request.ReadBodyAsync();
        if (!read.TryGet(out byte[]? body, out StatusError? error)) return error;
        int most = call.Request.Account.MostValues;
        var reported = new ReportedProblems();
        return new Outcome<Func<HiveObject, Outcome<HiveObject>>>(current =>
        {
            PatchOutcome patched = Apply(type, HiveJson.ToNode(current), body, schema, most);
            if (!patched.Ok) return Refuse(patched);
            if (type == MediaTypes.StrategicPatch)
            {
                // Kubernetes converts the result of this patch field by field, and looks at neither its kind nor the form of numbers.
                (patched.Value["apiVersion"], patched.Value["kind"]) = (apiVersion, kind);
                MakeIntegers(patched.Value);
            }
            byte[] json = HiveJson.WriteNode(patched.Value!);
            if (GrowsBeyond(most, current, json)) return BodyValueCounter.TooMany(most);
            return Decode(call, options, schema, apiVersion, kind, json, reported);
        });
    }

    /// <summary>Writes each number such as <c>2.0</c> as an integer.</summary>
    private static void MakeIntegers(JsonNode? parent)
    {
        int count = (parent as JsonObject)?.Count ?? (parent as JsonArray)?.Count ?? 0;
        for (int at = 0; at < count; at++)
        {
            if (parent![at] is not JsonValue value) MakeIntegers(parent[at]);
            else if (!value.TryGetValue(out long _) && value.TryGetValue(out double number) && IsWhole(number)) parent[at] = (long)number;
        }
    }

    private static bool IsWhole(double number) => double.IsInteger(number) && Math.Abs(number) <= 1L << 53;

    /// <summary>Patches must not build an object that no body could hold. Its managed fields repeat each value.</summary>
    private static bool GrowsBeyond(int most, HiveObject current, byte[] patched)
    {
        int values = patched.Length > most ? BodyValueCounter.OfJson(patched, out _) : 0;
        return values > 2L * most && values > BodyValueCounter.OfJson(HiveJson.Write(current), out _);
    }

    private static PatchOutcome Apply(string type, JsonObject current, byte[] body, TypeSchema schema, int mostValues) => type switch
    {
        MediaTypes.JsonPatch => JsonPatch.Apply(current, body, mostValues * CopiedBytesPerValue),
        MediaTypes.MergePatch => MergePatch.Apply(current, body),
        _ => StrategicMergePatch.Apply(current, body, schema),
    };

    private static StatusError Refuse(PatchOutcome patched) => patched.Failure == PatchFailure.Malformed
        ? StatusErrors.BadRequest(patched.Error)
        : new StatusError(422, StatusReason.Invalid, $"the server rejected our request due to an error in our request: {patched.Error}")
        {
            // Details without a kind make clients print the message.
            Details = new StatusErrorDetails(),
        };

    private static Outcome<HiveObject> Decode(
        ResourceCall call, WriteOptions options, TypeSchema schema, string apiVersion, string kind, byte[] json,
        ReportedProblems reported)
    {
        Decoded<object> decoded = BodyReader.Read(schema, apiVersion, kind, json, BodyFormat.Json,
            strict: options.Validation != FieldValidation.Ignore);
        if (!decoded.Ok) return InvalidPatch(decoded.Error);
        IReadOnlyList<string> problems = reported.Any ? [] : decoded.Problems;
        reported.Any = decoded.Problems.Count > 0;
        if (BodyDecoding.Judge(call.Request, options.Validation, apiVersion, kind, problems) is { } error) return InvalidPatch(error.Message);
        return (HiveObject)decoded.Value;
    }

    private static StatusError InvalidPatch(string cause) =>
        StatusErrors.Invalid("", "", "", CauseType.FieldValueInvalid, "patch", $"Invalid value: {cause}") with
        {
            Details = new StatusErrorDetails(Causes: [new(CauseType.FieldValueInvalid, $"Invalid value: {cause}", "patch")]),
        };

    /// <summary>
    /// Reports each warning once, because a patch may be applied several times before it is
    /// committed.
    /// </summary>
    private sealed class ReportedProblems
    {
        public bool Any { get; set; }
    }
}
