using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Composing.Lives;

/// <summary>The judge: one machine with dockerd and Docker Compose.</summary>
/// <param name="compose">The program of Docker Compose.</param>
internal sealed class DockerHost(Machine machine, string compose, SiteProject project) : IProjectHost
{
    /// <summary>The servers without the key <c>restart</c>. Hive brings them back, and under Docker the owner does.</summary>
    private const string ServersWithoutRestart = "$(docker ps -aq --filter status=exited --filter name='db|maria|php|writer|reader')";

    public string Name => "Docker";

    public string Address => Site.Address(machine.Number);

    public bool PromisesReadiness => false;

    public async Task StartAsync(string registry, int diskMebibytes)
    {
        await machine.MountDisksAsync(diskMebibytes);
        Engines.Install(machine, Runtime.Docker, plainRegistry: registry);
        await machine.StartAsync();
        await UntilEngineAnswersAsync();
        (await machine.RunAsync("docker network create edge")).Must();
    }

    public Task StartProxyAsync() => RunAsync($"cd {project.ProxyFolder}; {compose} up --detach");

    public async Task UpAsync(bool pulls)
    {
        if (pulls) await RunAsync($"{compose} pull --quiet --policy always");
        await RunAsync($"{compose} up --detach --remove-orphans");
        await ReloadNginxAsync();
    }

    public Task DownAsync() => RunAsync($"{compose} down");

    public async Task CrashAsync()
    {
        await RunAsync($"{compose} kill php; docker start {ServersWithoutRestart}");
        await ReloadNginxAsync();
    }

    public async Task KillAsync(string pattern) => (await machine.RunAsync($"pkill -KILL -f '{pattern}'")).Must();

    public Task RestartAsync(string services) => RunAsync($"{compose} restart --timeout 1 {services}");

    public async Task RebootAsync()
    {
        await machine.SufferAsync(Trouble.PowerOff, () => Task.CompletedTask);
        await UntilEngineAnswersAsync();
        await RunAsync($"docker start {ServersWithoutRestart}");
        await ReloadNginxAsync();
    }

    public Task DrainAsync() => Task.CompletedTask;

    /// <summary>A new container usually gets the address of the old one. A judge must not depend on that.</summary>
    private Task ReloadNginxAsync() => RunAsync("docker restart --time 0 site-web-1 $(docker ps -aq --filter name=proxy-front)");

    /// <summary>dockerd opens its socket early, and answers a call there when it has started.</summary>
    private async Task UntilEngineAnswersAsync()
    {
        await Poll.UntilAsync(() => File.Exists($"{machine.Root}/run/docker.sock"), "dockerd listens");
        (await machine.RunAsync("docker ps")).Must();
    }

    private async Task RunAsync(string command) => (await machine.RunAsync($"cd {project.Folder}; {command}")).Must();
}
