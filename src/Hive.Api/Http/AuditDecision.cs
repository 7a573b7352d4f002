namespace Hive.Api.Http;

/// <summary>How much of a request is recorded. Each level includes the previous one.</summary>
public enum AuditLevel : byte { None, Metadata, Request, RequestResponse }

/// <summary>The moments at which a request can be recorded.</summary>
[Flags]
public enum AuditStages : byte
{
    None = 0,

    /// <summary>Before anything was done.</summary>
    RequestReceived = 1,

    /// <summary>
    /// After the response headers of a watch, a followed log or a session were sent. Its end may be
    /// much later.
    /// </summary>
    ResponseStarted = 2,

    ResponseComplete = 4,
    Panic = 8,
    All = RequestReceived | ResponseStarted | ResponseComplete | Panic,
}

/// <summary>The policy's decision for one request.</summary>
/// <param name="NamesResource">True if the rule names the resource explicitly, not only by a
/// wildcard.</param>
public readonly record struct AuditDecision(
    AuditLevel Level, AuditStages Stages, bool OmitManagedFields = false, bool NamesResource = false);
