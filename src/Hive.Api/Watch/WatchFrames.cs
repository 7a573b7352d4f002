using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Api.Watch;

/// <summary>The types of watch events.</summary>
public enum WatchEventType : byte { Added, Modified, Deleted, Bookmark, Error }

/// <summary>
/// Encodes watch events for the response stream: as a JSON line, or as a length and a protobuf
/// message. All watchers of the same kind and format share the encoded events.
/// </summary>
public sealed class WatchFrames(ContentNegotiation negotiation, ApiLimits limits)
{
    private static readonly string[] Names = ["ADDED", "MODIFIED", "DELETED", "BOOKMARK", "ERROR"];

    private readonly RevisionCache<FrameKey, byte[]> _shared = new(limits.EncodedEvents, limits.EncodedBytes);

    private readonly record struct FrameKey(
        KindDefinition Kind, string Uid, string Namespace, string Name, string Revision, WatchEventType Type,
        MediaChoice Media, IncludeObject Include);

    /// <param name="withColumns">True for the first event of a table stream, which contains the
    /// columns. It is not shared.</param>
    public byte[] Encode(
        KindDefinition kind, WatchEventType type, HiveObject value, MediaChoice media, IncludeObject include, bool withColumns)
    {
        if (withColumns) return Build(kind, type, value, media, include, true);
        ObjectMeta meta = value.Metadata;
        var key = new FrameKey(kind, meta.Uid, meta.Namespace, meta.Name, meta.ResourceVersion, type, media, include);
        if (_shared.Find(key) is { } known) return known;
        byte[] built = Build(kind, type, value, media, include, false);
        _shared.Add(key, built, built.Length);
        return built;
    }

    /// <param name="endOfInitial">True if this marks the end of the initial objects.</param>
    public byte[] Bookmark(KindDefinition kind, long revision, MediaChoice media, bool endOfInitial)
    {
        string version = revision.ToString(CultureInfo.InvariantCulture);
        if (media.Shape == ObjectShape.Table)
        {
            return Frame(WatchEventType.Bookmark, negotiation.Table(kind, [], new ListMeta { ResourceVersion = version },
                IncludeObject.None, media, false), media);
        }
        HiveObject empty = media.Shape == ObjectShape.PartialMetadata
            ? new PartialObjectMetadata { ApiVersion = media.MetaVersion }
            : kind.Blank();
        StringMap annotations = endOfInitial ? StringMap.Of(("k8s.io/initial-events-end", "true")) : StringMap.Empty;
        return Frame(WatchEventType.Bookmark, empty with
        {
            Metadata = new ObjectMeta { ResourceVersion = version, Annotations = annotations },
        }, media);
    }

    public byte[] Error(StatusError error, MediaChoice media) => Frame(WatchEventType.Error, StatusEncoding.Document(error), media);

    private byte[] Build(
        KindDefinition kind, WatchEventType type, HiveObject value, MediaChoice media, IncludeObject include, bool withColumns)
    {
        TypedDocument shown = media.Shape switch
        {
            ObjectShape.Table => negotiation.Table(kind, [value], new ListMeta { ResourceVersion = value.Metadata.ResourceVersion },
                include, media, withColumns),
            ObjectShape.PartialMetadata => ContentNegotiation.Partial(value, media),
            ObjectShape.NodeOutline => NodeOutline.Of((Node)value),
            _ => value,
        };
        return Frame(type, shown, media);
    }

    private static byte[] Frame(WatchEventType type, TypedDocument document, MediaChoice media) =>
        media.Format == WireFormat.Protobuf ? ProtobufFrame(Names[(int)type], document) : JsonFrame(Names[(int)type], document);

    private static byte[] JsonFrame(string type, TypedDocument document)
    {
        var output = new ArrayBufferWriter<byte>(1024);
        output.Write("{\"type\":\""u8);
        output.Write(Encoding.ASCII.GetBytes(type));
        output.Write("\",\"object\":"u8);
        HiveJson.Write(output, document);
        output.Write("}\n"u8);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Four bytes of length, then WatchEvent {1: type, 2: RawExtension {1: the object in its
    /// envelope}}.
    /// </summary>
    private static byte[] ProtobufFrame(string type, TypedDocument document)
    {
        byte[] body = HiveProtobuf.Write(document);
        byte[] name = Encoding.ASCII.GetBytes(type);
        var extension = new ArrayBufferWriter<byte>(body.Length + 16);
        WriteField(extension, 1, body);
        var message = new ArrayBufferWriter<byte>(body.Length + 32);
        WriteField(message, 1, name);
        WriteField(message, 2, extension.WrittenSpan);
        byte[] frame = new byte[4 + message.WrittenCount];
        BinaryPrimitives.WriteInt32BigEndian(frame, message.WrittenCount);
        message.WrittenSpan.CopyTo(frame.AsSpan(4));
        return frame;
    }

    /// <summary>Writes a length-delimited field.</summary>
    private static void WriteField(ArrayBufferWriter<byte> output, int number, ReadOnlySpan<byte> value)
    {
        output.Write([(byte)(number << 3 | 2)]);
        uint length = (uint)value.Length;
        while (length >= 0x80)
        {
            output.Write([(byte)(length | 0x80)]);
            length >>= 7;
        }
        output.Write([(byte)length]);
        output.Write(value);
    }
}
