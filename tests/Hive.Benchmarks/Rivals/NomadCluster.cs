using Hive.TestKit.Racks;

namespace Hive.Benchmarks.Rivals;

/// <summary>Nomad with a server and a client on each machine. It looks for no update, no cloud and no Consul.</summary>
internal sealed class NomadCluster(string program, string logs) : DockerMachines(logs)
{
    private string Nomad => $"NOMAD_ADDR=http://{Site.Address(1)}:4646 {program}";

    public override async Task AddServiceAsync(string name, string seconds, bool isOnEachMachine)
    {
        string file = Path.Combine(Machines[0].Disk, $"{name}.nomad");
        await File.WriteAllTextAsync(file, $$"""
            job "{{name}}" {
              type = "{{(isOnEachMachine ? "system" : "service")}}"
              group "main" {
                ephemeral_disk {
                  size = 10
                }
                task "main" {
                  driver = "docker"
                  config {
                    image   = "{{IOrchestrator.Image}}"
                    command = "sleep"
                    args    = ["{{seconds}}"]
                  }
                  resources {
                    cpu    = 10
                    memory = 16
                  }
                  logs {
                    max_files     = 2
                    max_file_size = 1
                  }
                }
              }
            }
            """);
        await RunAsync($"{Nomad} job run -detach {file}");
    }

    protected override void Install(Machine machine)
    {
        string settings = Path.Combine(machine.Disk, "nomad.hcl");
        string servers = string.Join(", ", Enumerable.Range(1, Rack.Size).Select(number => $"\"{Site.Address(number)}\""));
        File.WriteAllText(settings, $$"""
            data_dir             = "{{machine.Disk}}/nomad"
            bind_addr            = "{{Site.Address(machine.Number)}}"
            disable_update_check = true
            server {
              enabled          = true
              bootstrap_expect = {{Rack.Size}}
              server_join {
                retry_join     = [{{servers}}]
                retry_interval = "1s"
              }
            }
            client {
              enabled           = true
              network_interface = "eth0"
              options           = { "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce,consul,vault" }
            }
            consul {
              auto_advertise   = false
              server_auto_join = false
              client_auto_join = false
            }
            """);
        machine.Install("nomad", program, "agent", "-config", settings);
    }

    protected override Task FormClusterAsync()
    {
        const string HealthyDrivers = "{{range .}}{{.Drivers.docker.Healthy}} {{end}}";
        return UntilAsync($"{Nomad} node status -t '{HealthyDrivers}' | grep -q 'true true true'");
    }
}
