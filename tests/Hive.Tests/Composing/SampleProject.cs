using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Hive.Compose;
using Hive.TestKit;

namespace Hive.Tests.Composing;

/// <summary>The files of a Compose project in memory. In its text, a line <c>--- NAME</c> begins each further file.</summary>
public sealed partial class SampleProject : IProjectFiles
{
    public static readonly string SamplesFile = Path.Combine(Tool.Repository, "tests", "Hive.Tests", "Composing", "samples.txt");

    public static readonly Dictionary<string, string> Shell = new() { ["HOME"] = "/home/ann", ["SET"] = "shell", ["EMPTY"] = "" };

    public SampleProject(string text, string folder = "/work/shop")
    {
        Folder = folder;
        string[] parts = ["compose.yaml", .. FileStart().Split(text)];
        Files = parts.Chunk(2).ToDictionary(file => Path.Combine(folder, file[0]), file => file[1]);
    }

    public string Folder { get; }

    public Dictionary<string, string> Files { get; }

    public Encoding FileEncoding { get; set; } = Encoding.UTF8;

    public KnownImages Images { get; } = new();

    public KnownSecrets Secrets { get; set; } = KnownSecrets.None;

    public string[] PresentJobs { get; set; } = [];

    public OneOff? OneOff { get; set; }

    public Remarks Remarks { get; } = new();

    public IEnumerable<string> Sources =>
        Files.Keys.Where(file => file == $"{Folder}/compose.yaml" || file == $"{Folder}/override.yaml");

    /// <summary>Each sample with the values that Docker Compose has given for it.</summary>
    public static Dictionary<string, (string Text, string Expected)> Samples() => File.ReadAllText(SamplesFile)
        .Split("=== ", StringSplitOptions.RemoveEmptyEntries)
        .Select(sample => sample.Split('\n', 2))
        .Select(sample => (Name: sample[0], Parts: sample[1].Split(">>>\n")))
        .ToDictionary(sample => sample.Name, sample => (sample.Parts[0], string.Concat(sample.Parts.Skip(1)).Trim()));

    public ComposeProject? Read()
    {
        ComposeSource[] sources = [.. Sources.Select(file => new ComposeSource(file, ReadText(file)))];
        return ComposeProject.Read(new(sources, this, Shell.GetValueOrDefault) { OneOff = OneOff }, Remarks);
    }

    public Translation? Translate() =>
        Read() is { } project ? Translator.Translate(project, "shop", Images, Secrets, PresentJobs, Remarks) : null;

    public void Save()
    {
        foreach ((string path, string text) in Files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
    }

    public PathKind KindOf(string path) => Files.ContainsKey(path) ? PathKind.File : List(path).Any() ? PathKind.Folder : PathKind.Missing;

    public UserText ReadText(string path) => UserText.Decode(ReadBytes(path));

    public byte[] ReadBytes(string path) => FileEncoding.GetBytes(Files[path]);

    public string DigestOf(string path) =>
        Convert.ToHexStringLower(SHA256.HashData([.. List(path).SelectMany(file => ReadBytes(file.Path))]));

    public IEnumerable<ProjectFile> List(string path) => Files
        .Where(file => (file.Key + "/").StartsWith(path + "/", StringComparison.Ordinal))
        .Select(file => new ProjectFile(file.Key, file.Value.Length, (UnixFileMode)0b110_100_100));

    [GeneratedRegex(@"^--- (\S+)\n", RegexOptions.Multiline)]
    private static partial Regex FileStart();
}
