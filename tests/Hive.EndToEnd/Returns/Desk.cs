using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Returns;

/// <summary>The machine on which the owner types. Its own client profile and its own queen answer all questions.</summary>
internal sealed class Desk(Rack rack, Action<string> say, CancellationToken cancellation)
{
    private const string RootsPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    public Rack Rack => rack;

    public Machine Machine { get => field ?? rack.Machines[0]; set; }

    /// <summary>Runs <c>hive</c> with words as a shell reads them.</summary>
    public Task<ToolResult> TypeAsync(string words) => TypeAsync(Machine, words);

    public Task<ToolResult> TypeAsync(Machine machine, string words) => RunAsync(machine, $"hive {words}");

    /// <summary>Runs a line in root's home folder, as after a login.</summary>
    public async Task<ToolResult> RunAsync(Machine machine, string line)
    {
        ToolResult result = await machine.RunAsync($"cd /root; exec env -i PATH={RootsPath} HOME=/root {line}");
        say($"machine {machine.Number}: {line}: exit code {result.ExitCode}");
        return result;
    }

    public Task<JsonNode?> GetAsync(string path) => rack.View.GetAsync(Machine.Number, path);

    /// <summary>Repeats the request until the object exists.</summary>
    public Task CreateAsync(string collection, string json) => UntilAsync(async () =>
        ProblemOf(await rack.View.AskAsync(Machine.Number, collection, json), done: "AlreadyExists"));

    public Task DeleteAsync(string path) => UntilAsync(async () =>
        ProblemOf(await rack.View.AskAsync(Machine.Number, path, method: HttpMethod.Delete), done: "NotFound"));

    public Task UntilAsync(Func<Task<string?>> findProblem) => Wait.UntilAsync(findProblem, cancellation);

    private static string? ProblemOf((bool Ok, string Text) answer, string done) =>
        answer.Ok || answer.Text.Contains(done, StringComparison.Ordinal) ? null : answer.Text;
}
