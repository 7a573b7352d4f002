using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Hive.Primitives;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>A blob of an image.</summary>
internal sealed record Blob(string MediaType, string Digest, long Bytes);

/// <summary>An image whose blobs are in a store.</summary>
internal sealed record ArchivedImage(ImmutableArray<string> Names, Blob Config, ImmutableArray<Blob> Layers);

/// <summary>containerd's blobs, by digest.</summary>
/// <param name="hold">Keeps what is written until an image refers to it.</param>
internal sealed class BlobStore(ContainerdConnection containerd, string? hold)
{
    private const string ManifestType = "application/vnd.docker.distribution.manifest.v2+json";

    /// <summary>Bytes of a blob in one message; containerd takes up to 16 MiB.</summary>
    private const int PartBytes = 1 << 20;

    /// <summary>Manifests and lists of manifests are a few kilobytes.</summary>
    private const int LargestManifest = 4 << 20;

    /// <summary>Writes a blob, and tells its digest.</summary>
    public async Task<Blob> WriteAsync(string mediaType, Stream content, IEnumerable<KeyValuePair<string, string>> labels,
        CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using AsyncDuplexStreamingCall<Blobs.WriteContentRequest, Blobs.WriteContentResponse> call = containerd.Content.Write(
            ContainerdConnection.Options(cancellation, hold));
        string reference = $"{hold}-{Guid.NewGuid():n}", digest = "";
        long offset = 0;
        byte[] buffer = ArrayPool<byte>.Shared.Rent(PartBytes);
        try
        {
            for (int read; (read = await content.ReadAtLeastAsync(buffer.AsMemory(0, PartBytes), PartBytes, throwOnEndOfStream: false,
                cancellation)) > 0; offset += read)
            {
                hash.AppendData(buffer, 0, read);
                await SendAsync(new Blobs.WriteContentRequest
                {
                    Action = Blobs.WriteAction.Write,
                    Ref = reference,
                    Offset = offset,
                    Data = ByteString.CopyFrom(buffer, 0, read),
                });
            }
            digest = "sha256:" + Convert.ToHexStringLower(hash.GetHashAndReset());
            var commit = new Blobs.WriteContentRequest
            {
                Action = Blobs.WriteAction.Commit,
                Ref = reference,
                Offset = offset,
                Expected = digest,
            };
            foreach ((string name, string value) in labels) commit.Labels[name] = value;
            await SendAsync(commit);
        }
        catch (RpcException known) when (known.StatusCode == StatusCode.AlreadyExists)
        {
            // Of another image perhaps, that may be removed before this one has its name.
            var kept = new Holds.AddResourceRequest { Id = hold, Resource = new Holds.Resource { Id = digest, Type = "content" } };
            await containerd.AskAsync(containerd.Leases.AddResourceAsync, kept, cancellation);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        return new Blob(mediaType, digest, offset);

        async Task SendAsync(Blobs.WriteContentRequest part)
        {
            await call.RequestStream.WriteAsync(part, cancellation);
            if (!await call.ResponseStream.MoveNext(cancellation)) throw new InvalidDataException("containerd stopped taking the image");
        }
    }

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(string digest, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using AsyncServerStreamingCall<Blobs.ReadContentResponse> call =
            containerd.Content.Read(new Blobs.ReadContentRequest { Digest = digest }, ContainerdConnection.Options(cancellation));
        while (await call.ResponseStream.MoveNext(cancellation)) yield return call.ResponseStream.Current.Data.Memory;
    }

    /// <summary>Writes an image's manifest, whose labels keep the blobs of the image for as long as the manifest is there.</summary>
    public async Task<Names.Target> WriteManifestAsync(ArchivedImage image, CancellationToken cancellation)
    {
        var manifest = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = ManifestType,
            ["config"] = Json(image.Config),
            ["layers"] = new JsonArray([.. image.Layers.Select(Json)]),
        };
        IEnumerable<KeyValuePair<string, string>> kept = image.Layers.Prepend(image.Config).Select((blob, i) => new KeyValuePair<string,
            string>($"containerd.io/gc.ref.content.{i}", blob.Digest));
        Blob written = await WriteAsync(ManifestType, new MemoryStream(System.Text.Encoding.UTF8.GetBytes(manifest.ToJsonString())), kept,
            cancellation);
        return new Names.Target { MediaType = written.MediaType, Digest = written.Digest, Size = written.Bytes };
    }

    /// <summary>The blobs of an image, for this machine's processor where the image has several.</summary>
    public async Task<ArchivedImage> ReadManifestAsync(string digest, string name, CancellationToken cancellation)
    {
        JsonNode? manifest = await ReadJsonAsync(digest, cancellation);
        if (manifest?["manifests"] is JsonArray variants)
        {
            string processor = RuntimeInformation.OSArchitecture == Architecture.X64
                ? "amd64"
                : RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant();
            JsonNode? fitting = variants.FirstOrDefault(v => (string?)v?["platform"]?["architecture"] == processor)
                ?? variants.FirstOrDefault();
            return await ReadManifestAsync((string?)fitting?["digest"] ?? "", name, cancellation);
        }
        if (manifest?["config"] is not { } config || manifest["layers"] is not JsonArray layers)
        {
            throw new InvalidDataException($"the manifest of {name} is in no known form");
        }
        return new ArchivedImage([name], Of(config), [.. layers.Select(layer => Of(layer!))]);
    }

    private async Task<JsonNode?> ReadJsonAsync(string digest, CancellationToken cancellation)
    {
        var text = new MemoryStream();
        await foreach (ReadOnlyMemory<byte> part in ReadAsync(digest, cancellation))
        {
            if (text.Length + part.Length > LargestManifest) throw new InvalidDataException($"the manifest {digest} is too large");
            text.Write(part.Span);
        }
        return DeepJson.Parse(text.ToArray());
    }

    private static Blob Of(JsonNode blob) => new((string?)blob["mediaType"] ?? "", (string?)blob["digest"] ?? "", (long?)blob["size"] ?? 0);

    private static JsonNode Json(Blob blob) =>
        new JsonObject { ["mediaType"] = blob.MediaType, ["size"] = blob.Bytes, ["digest"] = blob.Digest };
}
