using System.Text;
using System.Text.Json.Nodes;
using Hive.Images.Manifests;

namespace Hive.Images.Pushed;

/// <summary>One file of an image, named by its content.</summary>
public readonly record struct Blob(Digest Digest, long Bytes);

/// <summary>The blobs of one version of a pushed image. The digest of <see cref="ToJson"/> names that version.</summary>
/// <param name="Layers">The lowest first, each compressed as in the pushed archive.</param>
public sealed record PushedManifest(Blob Config, IReadOnlyList<Blob> Layers)
{
    private const string ConfigType = "application/vnd.oci.image.config.v1+json";
    private const string LayerType = "application/vnd.oci.image.layer.v1.tar";

    public IEnumerable<Digest> Parts => Layers.Prepend(Config).Select(blob => blob.Digest).Distinct();

    /// <exception cref="ImageException">The document describes no image.</exception>
    public static PushedManifest Parse(byte[] json)
    {
        if (Manifest.Parse(json) is not Manifest.Image image) throw new ImageException("a list of manifests cannot be pushed");
        return new PushedManifest(BlobOf(image.Config), [.. image.Layers.Select(BlobOf)]);
    }

    /// <summary>Writes an OCI manifest. The same blobs always give the same bytes.</summary>
    public byte[] ToJson()
    {
        var manifest = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["config"] = Describe(Config, ConfigType),
            ["layers"] = new JsonArray([.. Layers.Select(layer => Describe(layer, LayerType))]),
        };
        return Encoding.UTF8.GetBytes(manifest.ToJsonString());
    }

    private static Blob BlobOf(Descriptor descriptor) => new(descriptor.Digest, descriptor.Bytes);

    private static JsonObject Describe(Blob blob, string type) =>
        new() { ["mediaType"] = type, ["digest"] = blob.Digest.ToString(), ["size"] = blob.Bytes };
}
