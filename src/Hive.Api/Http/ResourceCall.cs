using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Http;

/// <summary>A request for a resource that this server serves.</summary>
/// <param name="Namespace">Empty for cluster-wide objects, and for lists of all namespaces.</param>
/// <param name="Name">Empty for a collection.</param>
public sealed record ResourceCall(ApiRequest Request, KindDefinition Kind, string Namespace, string Name, string Subresource)
{
    public CancellationToken Cancellation => Request.Cancellation;

    /// <summary>The requested form of the response.</summary>
    public Outcome<MediaChoice> Media => MediaFor(watch: false);

    /// <summary>
    /// Like <see cref="Media"/>, for a single request or a watch. Custom resources do not support
    /// protobuf.
    /// </summary>
    public Outcome<MediaChoice> MediaFor(bool watch) =>
        MediaTypes.Choose(Request.Accept, watch, whole: !Kind.Stored, protobuf: Kind.Schema is not CustomSchema,
            outline: Kind == KindOf<Node>.Definition && Request.Access?.Verb is "list" or "watch");

    /// <summary>Adds warnings about the written object to the response.</summary>
    public void WarnOf(HiveObject written)
    {
        foreach (string warning in Kind.WarningsOf(written)) Request.Warn(warning);
    }

    public StatusError NotFound() => StatusErrors.NotFound(Kind.Plural, Kind.Group, Name);
}
