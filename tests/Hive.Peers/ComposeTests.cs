using System.Text.Json.Nodes;
using FsCheck;
using FsCheck.Fluent;
using Hive.TestKit;
using Hive.Tests.Composing;
using Xunit;
using Xunit.Abstractions;

namespace Hive.Peers;

/// <summary>Hive reads Compose files as <c>docker compose config</c> does. That command needs no engine.</summary>
public sealed class ComposeTests(ITestOutputHelper output) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-compose-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_samples_have_the_values_of_Docker_Compose()
    {
        string recorded = "";
        foreach ((string name, (string text, _)) in SampleProject.Samples())
        {
            recorded += $"=== {name}\n{text}>>>\n{await AskAsync(NewProject(text))}\n";
        }
        if (Environment.GetEnvironmentVariable("HIVE_RECORD") == "1") await File.WriteAllTextAsync(SampleProject.SamplesFile, recorded);

        Assert.Equal(recorded, await File.ReadAllTextAsync(SampleProject.SamplesFile));
        Assert.All(SampleProject.Samples().Values, sample => Assert.Equal(sample.Expected, ConfigLines.Of(NewProject(sample.Text))));
    }

    [Fact]
    public async Task Generated_files_are_read_alike()
    {
        int cases = Setting("HIVE_PEER_CASES", 200), accepted = 0;
        var differences = new List<string>();
        foreach (string text in ComposeFiles.Projects.Sample(cases, new Rnd((ulong)Setting("HIVE_PEER_SEED", 1)), size: 10))
        {
            SampleProject sample = NewProject(text);
            string[] theirs = (await AskAsync(sample)).Split('\n'), ours = ConfigLines.Of(sample).Split('\n');
            if (theirs is not [ConfigLines.Refused]) accepted++;
            if (theirs.SequenceEqual(ours)) continue;
            differences.Add($"{text}Compose: {string.Join("; ", theirs.Except(ours))}\nHive: {string.Join("; ", ours.Except(theirs))}");
        }

        output.WriteLine($"Docker Compose has accepted {accepted} of {cases} projects; {differences.Count} differ");
        Assert.True(differences.Count == 0, string.Join("\n\n", differences.OrderBy(text => text.Length).Take(8)));
        Assert.InRange(accepted, cases / 2, cases);
    }

    private static int Setting(string name, int usual) => int.TryParse(Environment.GetEnvironmentVariable(name), out int set) ? set : usual;

    private SampleProject NewProject(string text) => new(text, Path.Combine(_folder, Path.GetRandomFileName(), "shop"));

    private static async Task<string> AskAsync(SampleProject sample)
    {
        string program = Environment.GetEnvironmentVariable("HIVE_COMPOSE_PEER")
            ?? throw new InvalidOperationException("run these tests with ./test peers compose");
        sample.Save();
        string[] arguments = [.. sample.Sources.Select(file => $"--file={file}"), "config", "--format=json"];
        ToolResult result = await Tool.RunAsync(program, arguments, SampleProject.Shell, folder: sample.Folder);
        if (result.ExitCode != 0) return ConfigLines.Refused;
        // The output is a Compose file again, so each dollar sign is doubled.
        return ConfigLines.Of(JsonNode.Parse(result.Output.Replace("$$", "$", StringComparison.Ordinal))!.AsObject(), sample.Folder);
    }
}
