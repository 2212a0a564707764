-- Argo CD's health check for a Group0Upgrade. docs/operator/gitops.md says how to install it.
local status = obj.status
if status == nil or status.observedGeneration ~= obj.metadata.generation then
  return {status = "Progressing", message = "waiting for group0-operator"}
end

local holds = {}
for _, condition in ipairs(status.conditions or {}) do
  holds[condition.type] = condition.status == "True"
end

local health = "Progressing"
if holds.Stalled then
  health = "Degraded"
elseif holds.Ready then
  health = "Healthy"
elseif holds.Paused or status.phase == "Cancelled" or status.blockedBy == "AwaitingApproval" then
  health = "Suspended"
elseif status.blockedBy == "DryRun" and status.health == nil then
  health = "Suspended"
end
return {status = health, message = status.message}
