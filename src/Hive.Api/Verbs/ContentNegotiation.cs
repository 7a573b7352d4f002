using System.Globalization;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Verbs;

/// <summary>
/// Writes objects and lists in the form that the client requested: complete, as a table, or only
/// metadata; as JSON, YAML or protobuf.
/// </summary>
public sealed class ContentNegotiation(ApiLimits limits, TimeProvider time)
{
    private readonly EncodedItems _protobufItems = new(limits, item => HiveProtobuf.WriteMessage(item));
    private readonly EncodedItems _outlines = new(limits, item => HiveJson.Write(OutlineOf(item)));

    /// <summary>The part of each object that a table's rows include.</summary>
    public static Outcome<IncludeObject> ReadInclude(QueryParameters query) => query.Text("includeObject") switch
    {
        "" or "Metadata" => IncludeObject.Metadata,
        "Object" => IncludeObject.Object,
        "None" => IncludeObject.None,
        var other => StatusErrors.BadRequest($"unrecognized includeObject value: {other}"),
    };

    /// <summary>Writes one object of the requested kind.</summary>
    public async ValueTask AnswerAsync(ApiRequest request, MediaChoice media, KindDefinition kind, HiveObject value, int code = 200)
    {
        request.Answered = (value.Metadata.Name, value.Metadata.ResourceVersion);
        switch (media.Shape)
        {
            case ObjectShape.Table:
                if (!ReadInclude(request.Query).TryGet(out IncludeObject include, out StatusError? error))
                {
                    await request.RefuseAsync(error);
                    return;
                }
                var meta = new ListMeta { ResourceVersion = value.Metadata.ResourceVersion };
                await WriteAsync(request, media, Table(kind, [value], meta, include, media, withColumns: true), code);
                return;
            case ObjectShape.PartialMetadata:
                await WriteAsync(request, media, Partial(value, media), code);
                return;
            default:
                await WriteAsync(request, media, value, code);
                return;
        }
    }

    public ValueTask AnswerScaleAsync(ApiRequest request, MediaChoice media, Scale scale) =>
        ReadInclude(request.Query).TryGet(out IncludeObject include, out StatusError? error)
            ? WriteAsync(request, media, ScaleForms.Of(scale, media, include, Time.From(time.GetUtcNow())), 200)
            : request.RefuseAsync(error);

    /// <param name="pairs">What each item was read from, if they are shown as they are stored.</param>
    public async ValueTask AnswerListAsync(
        ApiRequest request, MediaChoice media, KindDefinition kind, IReadOnlyList<HiveObject> items, ListMeta meta,
        IReadOnlyList<KeyValue>? pairs = null)
    {
        switch (media.Shape)
        {
            case ObjectShape.Table:
                if (!ReadInclude(request.Query).TryGet(out IncludeObject include, out StatusError? error))
                {
                    await request.RefuseAsync(error);
                    return;
                }
                await WriteAsync(request, media, Table(kind, items, meta, include, media, withColumns: true), 200);
                return;
            case ObjectShape.PartialMetadata:
                PartialObjectMetadata[] parts = [.. items.Select(item => Partial(item, media) with { Kind = "", ApiVersion = "" })];
                await WriteAsync(request, media, new ObjectList<PartialObjectMetadata>
                {
                    ApiVersion = media.MetaVersion,
                    Metadata = meta,
                    Items = parts,
                }, 200);
                return;
            case ObjectShape.NodeOutline:
                request.AnsweredDocument = () => kind.ListOf([.. items.Select(OutlineOf)], meta);
                await ResponseWriting.WriteJsonAsync(
                    request.Http, 200, StoredList.Join(kind, _outlines.Of(kind, items), meta), media.Format, limits);
                return;
            case ObjectShape.Full when pairs is not null && kind is not CustomKind:
                request.AnsweredDocument = () => kind.ListOf([.. items.Select(item => item with { Kind = "", ApiVersion = "" })], meta);
                if (media.Format == WireFormat.Protobuf)
                {
                    await ResponseWriting.WriteAsync(request.Http, 200,
                        HiveProtobuf.WriteList(kind.ListOf([], meta), meta, _protobufItems.Of(kind, items)), MediaTypes.Protobuf, limits);
                }
                else
                {
                    await ResponseWriting.WriteJsonAsync(request.Http, 200,
                        StoredList.Write(kind, items, pairs, meta), media.Format, limits);
                }
                return;
            default:
                await WriteAsync(request, media, kind.ListOf([.. items.Select(item => item with { Kind = "", ApiVersion = "" })], meta),
                    200);
                return;
        }
    }

    /// <summary>Writes a document in the requested format.</summary>
    public ValueTask WriteAsync(ApiRequest request, MediaChoice media, TypedDocument document, int code)
    {
        request.AnsweredDocument = () => document;
        return media.Format == WireFormat.Protobuf
            ? ResponseWriting.WriteAsync(request.Http, code, HiveProtobuf.Write(document), MediaTypes.Protobuf, limits)
            : ResponseWriting.WriteJsonAsync(request.Http, code, HiveJson.Write(document), media.Format, limits);
    }

    private static HiveObject OutlineOf(HiveObject item) => NodeOutline.Of((Node)item) with { Kind = "", ApiVersion = "" };

    public static PartialObjectMetadata Partial(HiveObject value, MediaChoice media) => new()
    {
        ApiVersion = media.MetaVersion,
        Metadata = value.Metadata,
    };

    /// <param name="withColumns">False for later events of a watch, because the first one contained
    /// the columns.</param>
    public TypedDocument Table(
        KindDefinition kind, IReadOnlyList<HiveObject> items, ListMeta meta, IncludeObject include, MediaChoice media, bool withColumns) =>
        TableBuilder.Build(kind, items, meta, Time.From(time.GetUtcNow()), include, withColumns, media.Beta ? "v1beta1" : "v1");

    /// <summary>Metadata of a list.</summary>
    public static ListMeta Meta(long revision, string @continue = "", long? remaining = null) => new()
    {
        ResourceVersion = revision.ToString(CultureInfo.InvariantCulture),
        Continue = @continue,
        RemainingItemCount = remaining,
    };
}
