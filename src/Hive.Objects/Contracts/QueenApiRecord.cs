using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Objects.Contracts;

/// <summary>The value of <see cref="HiveKeys.Queen"/>, in which a running queen announces the address of its Kubernetes API.</summary>
public static class QueenApiRecord
{
    public static byte[] Write(IPEndPoint api)
    {
        var record = new JsonObject { ["address"] = api.Address.ToString(), ["port"] = api.Port };
        return Encoding.UTF8.GetBytes(record.ToJsonString());
    }

    public static IPEndPoint Read(ReadOnlySpan<byte> value)
    {
        JsonNode? record = DeepJson.Parse(value);
        return new IPEndPoint(IPAddress.Parse($"{record?["address"]}"), (int)record!["port"]!);
    }
}
