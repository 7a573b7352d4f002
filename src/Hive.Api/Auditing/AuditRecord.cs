using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Documents;
using Hive.Api.Http;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Api.Auditing;

/// <summary>
/// One line of the audit log, in the format of Kubernetes' audit events: who did what, when, with
/// which result, and the revision of a write.
/// </summary>
internal static class AuditRecord
{
    public static byte[] Write(
        ApiRequest request, AuditDecision decision, AuditStages stage, int code, DateTimeOffset received, DateTimeOffset now)
    {
        AccessRequest? access = request.Subject?.Access ?? request.Access;
        Caller caller = request.Authenticated ?? request.User;
        // Bodies with credentials are recorded only if the rule names their resource explicitly.
        AuditLevel level = decision.Level > AuditLevel.Metadata && HoldsCredentials(access) && !decision.NamesResource
            ? AuditLevel.Metadata
            : decision.Level;
        var record = new JsonObject
        {
            ["kind"] = "Event",
            ["apiVersion"] = "audit.k8s.io/v1",
            ["level"] = level.ToString(),
            ["auditID"] = request.AuditId,
            ["stage"] = stage.ToString(),
            ["requestURI"] = request.Http.Request.Path + request.Http.Request.QueryString.ToString(),
            ["verb"] = access?.Verb ?? request.Http.Request.Method.ToLowerInvariant(),
            ["user"] = UserOf(caller),
        };
        if (!ReferenceEquals(caller, request.User)) record["impersonatedUser"] = UserOf(request.User);
        record["sourceIPs"] = new JsonArray($"{request.Http.Connection.RemoteIpAddress}");
        record["userAgent"] = request.Http.Request.Headers.UserAgent.ToString();
        if (access is { IsResource: true }) record["objectRef"] = ObjectOf(access, request);
        if (code > 0) record["responseStatus"] = StatusOf(request, code);
        if (level >= AuditLevel.Request && Submitted(request, decision) is { } submitted) record["requestObject"] = submitted;
        if (level >= AuditLevel.RequestResponse && request.AnsweredDocument is { } answered)
        {
            record["responseObject"] = Shown(answered(), decision);
        }
        record["requestReceivedTimestamp"] = Text(received);
        record["stageTimestamp"] = Text(now);
        var annotations = new JsonObject(request.Annotations.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
        if (request.Verdict is { } verdict)
        {
            annotations["authorization.k8s.io/decision"] = verdict.Allowed ? "allow" : "forbid";
            annotations["authorization.k8s.io/reason"] = verdict.Why;
        }
        if (annotations.Count > 0) record["annotations"] = annotations;
        return [.. EndpointJson.Write(record), (byte)'\n'];
    }

    private static bool HoldsCredentials(AccessRequest? access) => access is
    { Group: "", Resource: "secrets" } or { Group: "", Resource: "serviceaccounts", Subresource: "token" }
        or { Group: "authentication.k8s.io", Resource: "tokenreviews" };

    /// <summary>
    /// The recorded request body. A patch is recorded unchanged. Bodies of Hive's own endpoints are
    /// not recorded, because they contain join tokens and keys.
    /// </summary>
    private static JsonNode? Submitted(ApiRequest request, AuditDecision decision)
    {
        if (request.Access is not { IsResource: true }) return null;
        if (request.Submitted is { } document) return Shown(document, decision);
        // Texts that are not Unicode would cause an error when the record is written.
        if (request.Body.Length == 0 || JsonTexts.Problem(request.Body.Span) is not null) return null;
        try
        {
            return DeepJson.Parse(request.Body.Span);
        }
        catch (JsonException)
        {
            // The request was refused because its body is malformed.
            return null;
        }
    }

    private static JsonNode Shown(TypedDocument document, AuditDecision decision)
    {
        JsonNode shown = DeepJson.Parse(HiveJson.Write(document))!;
        if (!decision.OmitManagedFields) return shown;
        foreach (JsonNode? each in (shown["items"] as JsonArray ?? []).Append(shown))
        {
            (each?["metadata"] as JsonObject)?.Remove("managedFields");
        }
        return shown;
    }

    private static JsonObject StatusOf(ApiRequest request, int code)
    {
        var status = new JsonObject { ["metadata"] = new JsonObject(), ["code"] = code };
        if (request.Refused is not { } error) return status;
        status["status"] = "Failure";
        status["message"] = error.Message;
        status["reason"] = error.Reason;
        return status;
    }

    private static JsonObject UserOf(Caller user) => new()
    {
        ["username"] = user.Name,
        ["uid"] = user.Uid.Length > 0 ? user.Uid : null,
        ["groups"] = new JsonArray([.. user.Groups.Select(group => (JsonNode)group)]),
    };

    private static JsonObject ObjectOf(AccessRequest access, ApiRequest request)
    {
        var about = new JsonObject { ["resource"] = access.Resource };
        (string Name, string Value)[] parts =
        [
            ("namespace", access.Namespace), ("name", access.Name.Length > 0 ? access.Name : request.Answered.Name),
            ("apiGroup", access.Group), ("apiVersion", request.Target?.Version ?? ""),
            ("subresource", access.Subresource), ("resourceVersion", access.IsRead ? "" : request.Answered.Revision),
        ];
        foreach ((string name, string value) in parts.Where(part => part.Value.Length > 0)) about[name] = value;
        return about;
    }

    private static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);
}
