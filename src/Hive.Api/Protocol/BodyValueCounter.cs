using System.Text.Json;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Api.Protocol;

/// <summary>Counts the values of a body without decoding it. The two bytes <c>{}</c> can become a record of several hundred.</summary>
internal static class BodyValueCounter
{
    public static StatusError TooMany(int most) => new(413, "RequestEntityTooLarge",
        $"the request has too many values: this queen's memory allows {most}; split the object, or give the queens more memory");

    /// <summary>Counts the values. A guess for YAML or a patch is at most <paramref name="most"/>; their readers enforce it.</summary>
    public static int Estimate(ReadOnlySpan<byte> body, string mediaType, int most)
    {
        if (body.StartsWith("k8s\0"u8)) return OfProtobuf(body[4..], ObjectLimits.ProtobufDepth + 1);
        int values = OfJson(body, out bool isJson);
        if (!isJson) return Math.Max(values, MayHaveAliases(body) ? most : Math.Min(most, body.Length / 2));
        bool mayCopy = mediaType == MediaTypes.JsonPatch && (body.IndexOf("\"copy\""u8) >= 0 || body.IndexOf("\\u"u8) >= 0);
        return mayCopy ? Math.Max(values, most) : values;
    }

    /// <summary>Counts up to the end or the first error.</summary>
    public static int OfJson(ReadOnlySpan<byte> json, out bool isJson)
    {
        Utf8JsonReader reader = DeepJson.Reader(json);
        int values = 0;
        try
        {
            while (!json.IsEmpty && reader.Read())
            {
                if (reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndArray or JsonTokenType.EndObject)) values++;
            }
            isJson = true;
        }
        catch (JsonException)
        {
            isJson = false;
        }
        return values;
    }

    private static bool MayHaveAliases(ReadOnlySpan<byte> yaml) =>
        yaml.Contains((byte)'&') && yaml.Contains((byte)'*') && EncryptionKeys.KeyNameOf(yaml) is null;

    /// <summary>Counts the fields that have a length. A text is read like a message, which soon ends at an invalid field.</summary>
    private static int OfProtobuf(ReadOnlySpan<byte> message, int depth)
    {
        const ulong Varint = 0, Fixed64 = 1, Delimited = 2, Fixed32 = 5;
        int values = 0;
        while (depth > 0 && !message.IsEmpty)
        {
            ulong type = ReadVarint(ref message) & 7;
            ulong number = type is Varint or Delimited ? ReadVarint(ref message) : 0;
            ulong length = type switch { Varint => 0, Fixed64 => 8, Delimited => number, Fixed32 => 4, _ => ulong.MaxValue };
            if (length > (ulong)message.Length) break;
            if (type == Delimited) values += 1 + OfProtobuf(message[..(int)length], depth - 1);
            message = message[(int)length..];
        }
        return values;
    }

    private static ulong ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        ulong number = 0;
        for (int shift = 0; !bytes.IsEmpty; shift += 7)
        {
            byte next = bytes[0];
            bytes = bytes[1..];
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) break;
        }
        return number;
    }
}
