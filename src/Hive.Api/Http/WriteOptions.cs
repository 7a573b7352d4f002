using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Http;

/// <summary>The treatment of unknown and duplicate fields in a body.</summary>
public enum FieldValidation : byte { Ignore, Warn, Strict }

/// <summary>Who writes, and with which options.</summary>
/// <param name="FieldManager">The new owner of the changed fields.</param>
/// <param name="Warn">Receives warnings for the user.</param>
/// <param name="Annotations">Receives annotations for the audit log.</param>
/// <param name="Applies">True for server-side apply: the object already contains its field owners.</param>
/// <param name="Forces">The apply takes over fields that other managers own.</param>
/// <param name="IsShown">Webhooks and policies have seen the request already: as a binding or an eviction.</param>
public sealed record WriteIntent(
    Caller User, bool DryRun, string FieldManager, Action<string> Warn, SortedDictionary<string, string> Annotations, bool Applies = false,
    bool Forces = false, bool IsShown = false)
{
    /// <inheritdoc cref="Hive.Admission.AdmissionCall.Options"/>
    public JsonObject? Options { get; init; }

    /// <summary>The field owners in the object are stored as they are. An undo restores the former owners with it.</summary>
    public bool KeepsOwners { get; init; }

    /// <summary>Who the timeline names.</summary>
    public Author Author { get; init; } = Author.Hive;

    /// <summary>Set for the write of a leader's loop, which must have no effect in another term.</summary>
    public Term? Term { get; init; }

    /// <summary>For writes of the API server itself.</summary>
    public static WriteIntent OfServer(Caller user, string fieldManager) =>
        new(user, DryRun: false, fieldManager, static _ => { }, new SortedDictionary<string, string>(StringComparer.Ordinal));

    /// <summary>For deleting an object with these options.</summary>
    public static WriteIntent Delete(ApiRequest request, DeleteOptions options) =>
        new(request.User, options.DryRun.Count > 0, request.FieldManager, request.Warn, request.Annotations)
        {
            Options = HiveJson.ToNode(options),
            Author = request.Author,
            Term = request.Term,
        };
}

/// <summary>Options that all kinds of writes have.</summary>
public sealed record WriteOptions(bool DryRun, FieldValidation Validation, string FieldManager)
{
    /// <summary>Combines these options with the sender of the request.</summary>
    public WriteIntent Of(ApiRequest request) => new(request.User, DryRun, FieldManager, request.Warn, request.Annotations)
    {
        Options = Shown(request.Query),
        KeepsOwners = request.Query.Flag("keepOwners"),
        Author = request.Author,
        Term = request.Term,
    };

    /// <summary>The options that the client has set, for webhooks and policies.</summary>
    public static JsonObject Shown(QueryParameters query) => new(((string[])["fieldManager", "fieldValidation"])
        .Where(name => query.Text(name).Length > 0).Select(name => KeyValuePair.Create(name, (JsonNode?)query.Text(name))));

    /// <param name="kind">Kind of the options in messages: CreateOptions, UpdateOptions,
    /// PatchOptions.</param>
    public static Outcome<WriteOptions> Read(ApiRequest request, string kind)
    {
        ImmutableArray<string> dryRun = [.. request.Query.All("dryRun").Where(value => value.Length > 0)];
        if (CheckDryRun(dryRun, kind) is { } error) return error;
        FieldValidation? validation = request.Query.Text("fieldValidation") switch
        {
            "" or "Warn" => FieldValidation.Warn,
            "Ignore" => FieldValidation.Ignore,
            "Strict" => FieldValidation.Strict,
            _ => null,
        };
        if (validation is null)
        {
            return StatusErrors.Invalid(kind, "meta.k8s.io", "", "FieldValueNotSupported", "fieldValidation",
                $"Unsupported value: \"{request.Query.Text("fieldValidation")}\": supported values: \"\", \"Ignore\", \"Strict\", \"Warn\"");
        }
        return new WriteOptions(dryRun.Length > 0, validation.Value, request.FieldManager);
    }

    public static StatusError? CheckDryRun(ImmutableArray<string> dryRun, string kind)
    {
        if (dryRun.All(value => value == "All")) return null;
        string shown = string.Join(", ", dryRun.Select(value => $"\"{value}\""));
        return StatusErrors.Invalid(kind, "meta.k8s.io", "", "FieldValueNotSupported", "dryRun",
            $"Unsupported value: []string{{{shown}}}: supported values: \"All\"");
    }
}
