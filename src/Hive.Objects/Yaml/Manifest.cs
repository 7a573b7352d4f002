using System.Text.Json.Nodes;

namespace Hive.Objects.Yaml;

/// <summary>One object of a file. Its kind and its metadata have been checked for their types.</summary>
/// <param name="Name">Empty if the server is to generate one.</param>
/// <param name="Namespace">Empty if the file names none.</param>
public sealed record Manifest(JsonObject Document, string ApiVersion, string Kind, string Name, string Namespace);
